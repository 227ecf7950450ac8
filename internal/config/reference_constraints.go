package config

import (
	"fmt"
	"strings"
)

// constraintBlocks explains the fields of the blocks that make up constraints.
var constraintBlocks = []struct {
	header  string // as in the table of blocks
	title   string
	purpose string
	fields  map[string]string
}{
	{`location "name"`, "`location`",
		"Adds a score to a resource on one node, or on every node that matches a rule.",
		map[string]string{
			"resource":        "The resource, group, clone, tag or template to place.",
			"pattern":         "Instead of `resource`: an extended regular expression for the names of top-level resources. A leading `!` inverts it.",
			"node":            "The node that gets the score.",
			"score":           "A positive score prefers the node, and `-infinity` forbids it. A node whose total is negative cannot run the resource. Even with `infinity`, the resource runs elsewhere while the node is unavailable.",
			"score_attribute": "With `rule`, instead of `score`: the node attribute that holds each node's score.",
			"rule":            "Instead of `node`: a [rule](#rules). Every node that matches it gets the score.",
			"role":            "With `promoted`, the score affects only which instance is promoted. `started` and `unpromoted` are the same as no role. `stopped` applies only while the resource is to be stopped.",
			"discovery":       "Whether the resource is probed on these nodes: `always` (default), `never` or `exclusive`. With `exclusive`, it is probed and run only on nodes that have such a constraint. A copy that runs on a node without probes is not detected.",
		}},
	{`location "name" { rule "name" }`, "`rule` in a `location`",
		"Use `rule` blocks instead of the `rule` field to give one location several rules.",
		map[string]string{
			"when":            "The [rule](#rules) that a node must match.",
			"score":           "The score for each matching node.",
			"score_attribute": "Instead of `score`: the node attribute that holds each node's score.",
			"role":            "Overrides the location's `role`.",
			"same_as":         "The name of another `rule` block to reuse.",
		}},
	{`colocation "name"`, "`colocation`",
		"Places one resource relative to another. It does not order their starts.",
		map[string]string{
			"resource":       "The dependent resource.",
			"with":           "The resource that it follows. This one is placed first, and can run without the dependent.",
			"with_rsc":       "An alias of `with`.",
			"role":           "The constraint applies only to this role of `resource`. Default: any role.",
			"rsc_role":       "An alias of `role`.",
			"with_role":      "The role of `with` to follow, such as `promoted` for a database's primary. Default: any role.",
			"with_rsc_role":  "An alias of `with_role`.",
			"instance":       obsoleteField,
			"with_instance":  obsoleteField,
			"node_attribute": "Nodes with the same value of this attribute, such as a rack name, count as the same place. Default: the node name. It has no effect with sets.",
			"score":          "`infinity`: the dependent runs only where `with` runs, and otherwise stops. `-infinity`: it never runs there. Other values are preferences. Without a score, the constraint has no effect.",
			"influence":      "Whether the dependent's preferences and failures can move `with` while that is running. Default: the dependent's `critical` meta-attribute.",
			"rule":           "The constraint applies only while this [rule](#rules) holds, for example between two dates.",
		}},
	{`order "name"`, "`order`",
		"Orders the actions of two resources. It does not place them on the same node.",
		map[string]string{
			"first":          "The resource whose action must complete first.",
			"then":           "The resource that waits for it.",
			"first_action":   "`start` (default), `stop`, `promote`, `demote`, `migrate_to` or `migrate_from`.",
			"then_action":    "The action that waits. Default: the same as `first_action`.",
			"first_instance": obsoleteField,
			"then_instance":  obsoleteField,
			"kind":           "`mandatory` (default): `then` cannot start without `first` and, if the order is symmetrical, stops and restarts with it. `optional`: the order applies only when both actions are due anyway. `serialize`: the actions never run at the same time.",
			"score":          "The old form of `kind`: 0 means `optional`, and any other value `mandatory`.",
			"symmetrical":    "Whether the reverse order applies to the opposite actions, so that `then` stops before `first`. Default: true; always false with `serialize`.",
			"require_all":    "If `first` is a clone without `clone_min`, false means that one running instance is enough.",
		}},
	{`ticket "name"`, "`ticket`",
		"Lets a resource run only while this cluster holds a [ticket](sites.md).",
		map[string]string{
			"ticket":      "The name of the ticket, as in `ha ticket grant`.",
			"resource":    "The resource that needs the ticket.",
			"role":        "With `promoted`, promotion needs the ticket, and unpromoted instances can run without it unless `loss_policy` is `stop`.",
			"loss_policy": "What happens to a running resource when the ticket is revoked: `stop` (default), `demote` (default with the role `promoted`), `fence` (its nodes are fenced) or `freeze` (it is left running, unmanaged).",
		}},
	{`location "name" { set }`, "`set`",
		"Any constraint can contain `set` blocks instead of naming single resources. In an `order`, each set\n" +
			"waits for the previous one. In a `colocation`, each set depends on the next one.",
		map[string]string{
			"id":          "A name for the set.",
			"same_as":     "The `id` of another set to reuse.",
			"resources":   "The members of the set.",
			"sequential":  "Whether the members are also ordered or colocated among themselves, as listed. Default: true.",
			"require_all": "In an `order`: false means that the next set needs only one member of this set. Default: true.",
			"ordering":    "In a `colocation`: with `group` (default), each member depends on the previous one; with `listed`, on the next one.",
			"action":      "In an `order`: the members' action. Default: `start`.",
			"role":        "In a `location`, `colocation` or `ticket`: the members' role.",
			"score":       "In a `location`, or among the members in a `colocation`: overrides the constraint's `score`.",
			"kind":        "In an `order`: overrides the constraint's `kind` among the members.",
		}},
}

const obsoleteField = "Obsolete in Pacemaker. It is accepted and has no effect."

// constraintReference writes the meaning of each constraint field. It takes the fields
// that the reader accepts, by block, so that a new field cannot stay undocumented.
func constraintReference(b *strings.Builder, accepted map[string][]string) {
	b.WriteString("## Constraint fields\n\nSee [resources](resources.md#constraints) for an example.\n\n")
	for _, block := range constraintBlocks {
		names := accepted[block.header]
		if len(names) != len(block.fields) {
			panic("the reference and the reader have different fields for " + block.header)
		}
		fmt.Fprintf(b, "### %s\n\n%s\n\n| field | meaning |\n|---|---|\n", block.title, block.purpose)
		for _, name := range names {
			meaning, ok := block.fields[name]
			if !ok {
				panic("the reference does not explain " + name + " in " + block.header)
			}
			fmt.Fprintf(b, "| `%s` | %s |\n", name, meaning)
		}
		b.WriteString("\n")
	}
}
