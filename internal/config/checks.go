package config

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/hashicorp/hcl/v2"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

var checkBlock = hcl.BlockHeaderSchema{Type: "check"}

// checkField is an attribute of a check block, with the *string, *int or *time.Duration that holds it.
type checkField struct {
	name  string
	value any
}

func checkFields(c *cluster.Check) []checkField {
	return []checkField{
		{"http", &c.HTTP}, {"tcp", &c.TCP}, {"dns", &c.DNS}, {"command", &c.Command}, {"path", &c.Path},
		{"status", &c.Status}, {"contains", &c.Contains}, {"host", &c.Host}, {"ca", &c.CA}, {"verify", &c.Verify},
		{"proves", &c.Proves}, {"user", &c.User}, {"role", &c.Role},
		{"interval", &c.Interval}, {"timeout", &c.Timeout}, {"fall", &c.Fall}, {"rise", &c.Rise}, {"on_fail", &c.OnFail},
	}
}

// checkMember is the Member of a Problem with a field of a resource's check; "" is the whole block.
func checkMember(index int, field string) string { return fmt.Sprintf("check %d %s", index+1, field) }

func (c *body) checks() (checks []cluster.Check) {
	var names []string
	for _, f := range checkFields(&cluster.Check{}) {
		names = append(names, f.name)
	}
	for i, block := range c.content.Blocks.OfType(checkBlock.Type) {
		var check cluster.Check
		b := c.open("", block.DefRange, block.Body, names)
		c.where[c.at+"."+checkMember(i, "")] = block.DefRange
		for _, f := range checkFields(&check) {
			if !b.has(f.name) {
				continue
			}
			at := b.content.Attributes[f.name].Range
			c.where[c.at+"."+checkMember(i, f.name)] = at
			if hint := f.set(b.text(f.name)); hint != "" {
				c.errorf(at, hint, "%s: check: %s cannot be %q", c.at, f.name, b.text(f.name))
			}
		}
		checks = append(checks, check)
	}
	return checks
}

// set returns a hint if text is no value of the field. A zero value would stand for the default.
func (f checkField) set(text string) (hint string) {
	switch value := f.value.(type) {
	case *string:
		if *value = text; text == "" {
			return "omit it instead"
		}
	case *int:
		if *value, _ = strconv.Atoi(text); *value <= 0 {
			return fmt.Sprintf("write a whole number from 1 to %d", settings.MaxCheckCount)
		}
	case *time.Duration:
		if *value, _ = settings.ParseSeconds(text); *value <= 0 {
			return `write a duration such as "500ms" or "2s"`
		}
	}
	return ""
}

func (p *printer) check(c cluster.Check) {
	p.begin(checkBlock.Type, "")
	for _, f := range checkFields(&c) {
		switch value := f.value.(type) {
		case *string:
			p.str(f.name, *value)
		case *int:
			if *value != 0 {
				p.attr(f.name, strconv.Itoa(*value))
			}
		case *time.Duration:
			if *value != 0 {
				p.str(f.name, settings.DurationText(*value))
			}
		}
	}
	p.end()
}

// checks validates the health checks and validate commands of all resources and templates.
func (v *validator) checks() {
	for at, r := range primitives(v.cfg) {
		if _, err := (cluster.Check{Command: r.Validate}).Validate(); r.Validate != "" && err != nil {
			v.add(at, "validate", err.Error(), "validate is not a valid command")
		}
		for i, c := range r.Checks {
			if field, err := c.Validate(); field != "" && err != nil {
				v.add(at, checkMember(i, field), err.Error(), "check: %s is not valid", field)
			} else if err != nil {
				v.add(at, checkMember(i, ""), err.Error(), "a check is not valid")
			}
		}
	}
	if !v.cfg.HasChecks() {
		return
	}
	agreed, options := cluster.Agree(v.cfg), v.cfg.At(time.Time{})
	for _, id := range v.names {
		if r := v.resources[id]; r != nil {
			v.checksOf(r, agreed.ServiceOf(id), options)
		}
	}
}

// checksOf refuses checks that would never run, or never have their effect.
func (v *validator) checksOf(r *cluster.Resource, service *cluster.Service, options *cluster.Evaluation) {
	at, checks := title(r), v.cfg.ChecksOf(r)
	if len(checks) > settings.MaxChecks {
		v.add(at, "", "combine some in a script", "it has %d checks; the limit is %d", len(checks), settings.MaxChecks)
	}
	for i, c := range checks {
		switch {
		case r.Kind != cluster.Primitive || service == nil:
			v.add(at, checkMember(i, ""), "put it into a resource block", "it cannot have a check")
		case c.Role != "" && !isPromotable(v.resources[service.ID]):
			v.add(at, checkMember(i, "role"), "remove role", "check: only the instances of a promotable clone have a role")
		case c.Restarts() && !options.Monitored(r):
			v.add(at, checkMember(i, ""), `add op "monitor" { interval = "10s" }, or set on_fail = "withdraw"`, "a failed check counts as a failed monitor, and the resource has none")
		}
	}
}

// WithNewChecks adds to uses the checks that cfg has and running has not, and returns the uses that
// have any. With try the nodes run them, unless the resource changes too: that may make them pass.
func WithNewChecks(uses []Use, cfg, running *cluster.Config, try bool) (all, withChecks []Use) {
	if !cfg.HasChecks() {
		return uses, nil
	}
	configured := Uses(cfg)
	changed := Changed(configured, Uses(running))
	for _, u := range configured {
		same := func(other Use) bool { return other.Resource == u.Resource }
		old := running.FindResource(u.Resource)
		u.Checks = slices.DeleteFunc(slices.Clone(cfg.ChecksOf(cfg.FindResource(u.Resource))), func(c cluster.Check) bool {
			return old != nil && slices.Contains(running.ChecksOf(old), c)
		})
		if len(u.Checks) > 0 {
			u.Try = try && (old == nil || !slices.ContainsFunc(changed, same))
			uses, withChecks = append(slices.DeleteFunc(slices.Clone(uses), same), u), append(withChecks, u)
		}
	}
	return uses, withChecks
}
