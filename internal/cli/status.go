package cli

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/view/health"
	"linuxha/internal/view/status"
)

func newStatus() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show the state of each service and node, and any problems",
		Example: `  ha status             the current state
  ha status --watch     update on every change
  ha status --json      for scripts
  ha status --exit-code for monitoring`,
		Args: cobra.NoArgs,
	}
	asJSON := addJSON(cmd)
	watch := cmd.Flags().BoolP("watch", "w", false, "keep running, and show every change")
	check := cmd.Flags().Bool("exit-code", false, "exit with 3 if there is a problem for which 'ha check' is CRITICAL")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		out := cmd.OutOrStdout()
		st := styleOf(out)
		if !*watch {
			s, err := statusWithHealth(cmd.Context())
			if err != nil {
				return err
			}
			if *asJSON {
				err = printJSON(out, s)
			} else {
				printStatus(out, st, s)
			}
			if err == nil && *check && health.Critical(s.Problems) {
				err = &ExitError{Code: ExitTrouble}
			}
			return err
		}
		show := func(s *client.Status) error {
			if *asJSON {
				return json.NewEncoder(out).Encode(s)
			}
			var page bytes.Buffer
			printStatus(&page, st, s)
			if terminal, is := out.(*screen); is && st.colour {
				return terminal.showPage(page.Bytes())
			}
			page.WriteString("\n")
			_, err := out.Write(page.Bytes())
			return err
		}
		if _, err := connect().Status(cmd.Context()); err != nil {
			return err
		}
		return goOn(cmd.Context(), cmd.ErrOrStderr(), func(written func(error) error) error {
			return connect().WatchStatus(cmd.Context(), func(s *client.Status) error { return written(show(s)) })
		})
	}
	return cmd
}

func printStatus(out io.Writer, st style, s *client.Status) {
	if len(s.Nodes) == 0 {
		fmt.Fprintf(out, "cluster %s: this node (%s) has no state yet\n", st.bold(s.Cluster), s.Node)
		printWarningsOf(out, st, s)
		return
	}
	online, unknown := 0, 0
	for _, n := range s.Nodes {
		if n.State == "online" {
			online++
		} else if status.IsUnseen(s, &n) {
			unknown++
		}
	}
	quorum := st.good("quorum")
	if !s.Quorate {
		quorum = st.bad("no quorum")
	}
	if s.Behind {
		quorum += st.bad(" (this node's view is outdated)")
	}
	if !s.AsOf.IsZero() {
		quorum += st.bad(" (other nodes as of " + ago(s.Time, s.AsOf) + ")")
	}
	if unknown > 0 {
		quorum = fmt.Sprintf("%d unknown to a satellite, %s", unknown, quorum)
	}
	leader := s.Leader
	if leader == "" {
		leader = st.warn("none")
	}
	fmt.Fprintf(out, "cluster %s: %d of %d nodes online, %s, leader %s\n", st.bold(s.Cluster), online, len(s.Nodes), quorum, leader)
	printHeadline(out, st, s)
	printTiebreaker(out, st, s.Tiebreaker)
	printWarningsOf(out, st, s)
	printRunbook(out, st, s)

	t := nodeTable(st, s)
	fmt.Fprintln(out)
	t.print(out)

	long := false
	if len(s.Resources) > 0 {
		t = serviceTable(st, s)
		fmt.Fprintln(out)
		t.print(out)
		long = len(t.rows) > screenRows
		printBalancers(out, s.Resources, s.Time)
		printDatabases(out, st, s.Databases)
		printVolumes(out, st, s.Volumes)
		printChecks(out, st, withFailingSites(s))
	}
	if slices.ContainsFunc(s.Nodes, func(n client.Node) bool { return n.State == "unclean" && !n.Bypassed && !n.Witness }) {
		fmt.Fprintln(out, st.faint("\nA lost node may still run services that the cluster cannot stop."))
	}
	if len(s.Fencings) > 0 {
		fmt.Fprintln(out)
		for _, f := range s.Fencings {
			fmt.Fprintf(out, "%s %s since %s: %s\n", st.warn("~"), f.What(), span(s.Time.Sub(f.Begun)), f.Reason)
		}
	}
	if len(s.Failures) > 0 {
		t = &table{}
		t.add(st.bold("FAILED"), st.bold("NODE"), st.bold("OPERATION"), st.bold("COUNT"), st.bold("WHEN"), st.bold("REASON"))
		for _, f := range s.Failures {
			count, when := f.Count, ""
			if f.Checked {
				f.Operation = "check or monitor"
			}
			if f.Bars {
				count += st.bad(" (bans the node)")
			}
			if !f.Time.IsZero() {
				when = ago(s.Time, f.Time)
			}
			t.add(st.bad(f.Resource), f.Node, f.Operation, count, when, f.Outcome)
		}
		fmt.Fprintln(out)
		t.print(out)
		printJournalHint(out, st, s)
	}
	if long {
		repeatFirstWarning(out, st, s)
	}
}

func printTiebreaker(out io.Writer, st style, t *client.Tiebreaker) {
	if t == nil {
		return
	}
	paint := st.warn
	if t.State == client.TiebreakerReady {
		paint = st.good
	}
	fmt.Fprintf(out, "tie-breaker: %s %s\n", paint(t.Summary), st.faint("("+t.Detail()+")"))
}

// mostAlike is how many warnings with the same code are printed. Of more, only fewAlike are, and
// after the others: so many are usually the effect of one of those.
const mostAlike, fewAlike = 8, 3

// causesFirst returns the warnings in the order in which they are printed, and their number by code.
func causesFirst(warnings []client.Warning) (sorted []client.Warning, total map[string]int) {
	total = map[string]int{}
	for _, w := range warnings {
		total[w.Code]++
	}
	var many []client.Warning
	for _, w := range warnings {
		if total[w.Code] > mostAlike {
			many = append(many, w)
		} else {
			sorted = append(sorted, w)
		}
	}
	return append(sorted, many...), total
}

func printWarningsOf(out io.Writer, st style, s *client.Status) {
	warnings, total := causesFirst(shownWarnings(s))
	printed := map[string]int{}
	for _, w := range warnings {
		paint := st.severity(w.Severity)
		switch printed[w.Code]++; {
		case total[w.Code] <= mostAlike || printed[w.Code] <= fewAlike:
			fmt.Fprintf(out, "%s %s\n", paint("!"), paint(w.Text))
			if w.Hint != "" {
				fmt.Fprintf(out, "  %s\n", st.faint(w.Hint))
			}
		case printed[w.Code] == total[w.Code]:
			fmt.Fprintf(out, "%s %s\n", paint("!"), paint(fmt.Sprintf("and %d more of type %s: see 'ha status --json'", total[w.Code]-fewAlike, w.Code)))
		}
	}
}

// screenRows is how many rows of resources push the warnings off a terminal's screen.
const screenRows = 20

func repeatFirstWarning(out io.Writer, st style, s *client.Status) {
	if warnings, _ := causesFirst(shownWarnings(s)); len(warnings) > 0 {
		fmt.Fprintf(out, "\n%s %s\n", st.severity(warnings[0].Severity)("! "+warnings[0].Text), st.faint("(all problems are listed at the top)"))
	}
}

// level returns the colour of a label's level.
func (st style) level(level client.LabelLevel) func(string) string {
	switch level {
	case client.LabelOK:
		return st.good
	case client.LabelBad:
		return st.bad
	}
	return st.warn
}

func (st style) label(l client.Label) string { return st.level(l.Level)(l.String()) }

// links shows the state of each link to a peer.
func links(st style, n *client.Node, self string) string {
	if n.Name == self {
		return st.faint("this node")
	}
	if n.Unwatched {
		return st.faint("see a voter")
	}
	var parts []string
	for _, l := range n.Links {
		switch {
		case l.Blocked:
			parts = append(parts, st.bad("no-tcp"))
		case l.Up:
			parts = append(parts, st.good("up"))
		default:
			parts = append(parts, st.bad("down"))
		}
	}
	return strings.Join(parts, " ")
}

// mostRunning is how many resources a node's row names; their own table has all.
const mostRunning = 12

// uncertainNodes returns the nodes whose resources may or may not still run.
func uncertainNodes(s *client.Status) map[string]bool {
	nodes := map[string]bool{}
	for _, n := range s.Nodes {
		nodes[n.Name] = n.State == "unclean" || n.Detached
	}
	for i := range s.Resources {
		for _, p := range primitivesOf(&s.Resources[i]) {
			for _, instance := range p.On {
				nodes[instance.Node] = nodes[instance.Node] || instance.Unknown
			}
		}
	}
	return nodes
}

// running lists what runs on a node, as far as that is known.
func running(n *client.Node, uncertain bool) string {
	var out []string
	for _, r := range n.Running[:min(len(n.Running), mostRunning)] {
		if uncertain {
			r += "?"
		}
		out = append(out, r)
	}
	if more := len(n.Running) - mostRunning; more > 0 {
		out = append(out, fmt.Sprintf("and %d more", more))
	}
	return strings.Join(out, " ")
}

func nodeRole(s *client.Status, n *client.Node) string {
	switch {
	case n.Leader:
		return "leader"
	case n.Witness:
		return "witness"
	case n.Voter:
		return "voter"
	case n.NoVote:
		return "satellite"
	case n.State == "offline": // whether it votes shows when it is back
		return ""
	case len(s.Nodes) == 2: // it gets its vote when it has joined
		return "no vote"
	default:
		return "satellite"
	}
}

func resourceRows(t *table, st style, r *client.Resource, moved []cluster.Move, depth int) {
	state, nodes, agent := resourceCells(st, r)
	t.add(strings.Repeat("  ", depth)+r.ID, state+movedRemark(st, moved, r.ID), nodes, agent)
	for i := range r.Members {
		resourceRows(t, st, &r.Members[i], moved, depth+1)
	}
}

// movedRemark marks resources of which one stays where it was moved to.
func movedRemark(st style, moved []cluster.Move, ids ...string) string {
	if slices.ContainsFunc(moved, func(m cluster.Move) bool { return slices.Contains(ids, m.Resource) }) {
		return st.faint(" (moved, stays)")
	}
	return ""
}

func resourceCells(st style, r *client.Resource) (state, nodes, agent string) {
	state = r.State
	switch r.State {
	case "started", "promoted", "unpromoted":
		state = st.good(state)
	case "failed", "partial", "blocked", "unknown":
		state = st.bad(state)
	case "stopped", "starting", "stopping", "demoting":
		state = st.warn(state)
	}
	switch {
	case r.Maintenance && r.State == "unknown":
		state += st.warn(" (not monitored)")
	case r.State == "unknown" && len(runsOn(r)) == 0:
		state += st.faint(" (not running here)")
	case r.Maintenance:
		state = st.warn(r.State + " when last seen (maintenance: not monitored)")
	case !r.Managed:
		state += st.warn(" (unmanaged)")
	}
	if r.Target != "" && r.Target != "Started" {
		state += st.faint(" (target " + strings.ToLower(r.Target) + ")")
	}
	var on []string
	for _, i := range r.On {
		name := i.Node
		switch promoted := i.Role == "promoted"; {
		case i.Stopping && promoted && len(r.On) > 1:
			name += " (demoting)"
		case i.Stopping && !promoted && r.State != "stopping":
			name += " (stopping)"
		case promoted && len(r.On) > 1:
			name += " (promoted)"
		}
		if i.Unknown {
			name += "?"
		}
		if i.ServesInPart {
			name += " (in part)"
		} else if i.Failed == client.FailedCheck {
			name += " (unhealthy)"
		} else if i.Failed != "" && len(r.On) > 1 {
			name += " (failed)"
		}
		if i.Degraded {
			name += " (degraded)"
		}
		if i.Paused {
			name += " (paused)"
		}
		if r.Migration != nil && r.Migration.Source == i.Node {
			name += " (" + r.Migration.Summary + ")"
		}
		on = append(on, name)
	}
	if len(on) == 0 {
		on = r.Starting
	}
	agent = strings.TrimPrefix(r.Agent, "stonith:") // as it is written in a configuration
	if r.Address != "" {
		agent += " " + r.Address
	}
	if r.Takeover != "" {
		agent += ", " + r.Takeover
	}
	if more := slices.DeleteFunc(slices.Clone(r.Starting), func(node string) bool { return slices.Contains(runsOn(r), node) }); len(r.On) > 0 && len(more) > 0 && r.Migration == nil {
		agent += "; starting: " + someNodes(more)
	}
	if len(r.Backups) > 0 {
		agent += "; backup: " + someNodes(r.Backups)
	}
	if len(r.Unfit) > 0 {
		agent += "; unfit: " + someNodes(r.Unfit) + " (see 'ha ready')"
	}
	if r.HeldOutside {
		agent += "; held outside the cluster"
	}
	if agent == "" {
		agent, on = r.Kind, runsOn(r)
	}
	return state, someNodes(on), st.faint(agent)
}

// mostNodes is how many nodes a resource's row names without a reason; their own table has all.
const mostNodes = 8

// someNodes shortens a long list of nodes. Those with a remark in brackets stay.
func someNodes(on []string) string {
	var shown []string
	for _, name := range on {
		if len(shown) < mostNodes || len(on) <= 2*mostNodes || strings.HasSuffix(name, ")") {
			shown = append(shown, name)
		}
	}
	if more := len(on) - len(shown); more > 0 {
		shown = append(shown, fmt.Sprintf("and %d more", more))
	}
	return strings.Join(shown, " ")
}

func nodeTable(st style, s *client.Status) *table {
	t, unknownOn := &table{}, uncertainNodes(s)
	t.add(st.bold("NODE"), st.bold("STATE"), st.bold("SINCE"), st.bold("LINKS"), st.bold("ROLE"), st.bold("RUNNING"))
	for i := range s.Nodes {
		n := &s.Nodes[i]
		state, since := st.label(status.NodeLabel(s, n)), span(s.Time.Sub(n.Since))
		if status.IsUnseen(s, n) || n.Since.IsZero() {
			since = ""
		}
		t.add(n.Name, state, since, links(st, n, s.Node), nodeRole(s, n), running(n, unknownOn[n.Name]))
	}
	return t
}
