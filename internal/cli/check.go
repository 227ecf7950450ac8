package cli

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"linuxha/internal/api"
	"linuxha/internal/cluster"
)

// The exit codes of a monitoring plug-in. They are not those of the other commands.
const (
	checkOK = iota
	checkWarning
	checkCritical
	checkUnknown
)

var checkWords = [...]string{"OK", "WARNING", "CRITICAL", "UNKNOWN"}

// checkup is what 'ha check' finds.
type checkup struct {
	State    string         `json:"state"`
	Code     int            `json:"code"`
	Summary  string         `json:"summary"`
	Problems []api.Warning  `json:"problems"` // errors first
	Counts   map[string]int `json:"counts"`
}

func newCheck() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "check",
		Short: "Say in one line how the cluster is, for Nagios, Icinga and their kin",
		Long: `Print one line with performance data, and exit as a monitoring plug-in does:

    0 OK
    1 WARNING    a link is down, a node is offline or in standby, something is in maintenance
                 or unmanaged, a failure is not cleaned up, or 'ha status' has a warning
    2 CRITICAL   a resource has failed or should run and does not, or 'ha status' has an error:
                 no quorum, a lost node, no node left to take over, a fence device that fails
    3 UNKNOWN    no daemon answers in time, or the command line is wrong

Each problem comes with its code in brackets, which --ignore takes.`,
		Example: "  ha check\n  ha check --ignore standby,maintenance",
	}
	asJSON := addJSON(cmd)
	ignore := cmd.Flags().StringSlice("ignore", nil, "codes of problems that do not count")
	timeout := cmd.Flags().Duration("timeout", 8*time.Second, "how long the daemon may take")
	end := func(c checkup) error {
		c.State = checkWords[c.Code]
		if !*asJSON {
			fmt.Fprintln(cmd.OutOrStdout(), c.line())
		} else if err := printJSON(cmd.OutOrStdout(), c); err != nil {
			return &ExitError{checkUnknown, err}
		}
		if c.Code == checkOK {
			return nil
		}
		return &ExitError{Code: c.Code}
	}
	unknown := func(why string) error {
		return end(checkup{Code: checkUnknown, Summary: why, Problems: []api.Warning{}, Counts: map[string]int{}})
	}
	cmd.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error { return unknown(flagError(cmd, err)) })
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) > 0 {
			return unknown("'ha check' takes no arguments; 'ha config check FILE' checks a file")
		}
		ctx, cancel := context.WithTimeout(cmd.Context(), *timeout)
		defer cancel()
		s, err := connect().Status(ctx)
		switch {
		case err == nil:
			return end(examine(s, *ignore))
		case ctx.Err() != nil:
			return unknown(fmt.Sprintf("the daemon has not answered in %s", *timeout))
		}
		return unknown(err.Error())
	}
	return cmd
}

// line is the output of a plug-in, in which "|" begins the figures.
func (c *checkup) line() string {
	line := "HA " + c.State + " - " + strings.Join(strings.Fields(strings.ReplaceAll(c.Summary, "|", "/")), " ")
	if len(c.Counts) > 0 {
		line += " |"
	}
	for _, name := range slices.Sorted(maps.Keys(c.Counts)) {
		line += fmt.Sprintf(" %s=%d", name, c.Counts[name])
	}
	return line
}

// mostNamed is how many problems the one line has room for.
const mostNamed = 3

func examine(s *api.Status, ignore []string) checkup {
	counts := map[string]int{"nodes": len(s.Nodes), "nodes_online": 0, "resources": 0, "resources_running": 0, "failures": len(s.Failures)}
	for _, n := range s.Nodes {
		if n.State == "online" {
			counts["nodes_online"]++
		}
	}
	for _, r := range primitivesOf(&api.Resource{Members: s.Resources}) {
		if counts["resources"]++; len(nodesIn(r, "started")) > 0 {
			counts["resources_running"]++
		}
	}
	c := checkup{Counts: counts, Problems: slices.DeleteFunc(problemsOf(s), func(w api.Warning) bool { return slices.Contains(ignore, w.Code) })}
	if len(c.Problems) == 0 {
		c.Summary = fmt.Sprintf("%s: %d of %d nodes online, %d of %d resources running", s.Cluster, counts["nodes_online"], counts["nodes"], counts["resources_running"], counts["resources"])
		return c
	}
	slices.SortStableFunc(c.Problems, func(a, b api.Warning) int { return strings.Compare(a.Severity, b.Severity) })
	if c.Code = checkWarning; c.Problems[0].Severity == "error" {
		c.Code = checkCritical
	}
	var texts []string
	for _, w := range c.Problems[:min(len(c.Problems), mostNamed)] {
		texts = append(texts, w.Text+" ["+w.Code+"]")
	}
	if more := len(c.Problems) - mostNamed; more > 0 {
		texts = append(texts, fmt.Sprintf("and %d more", more))
	}
	c.Summary = s.Cluster + ": " + strings.Join(texts, "; ")
	return c
}

// problemsOf adds to the warnings of a status what its tables show.
func problemsOf(s *api.Status) []api.Warning {
	out := slices.DeleteFunc(append([]api.Warning{}, s.Warnings...), func(w api.Warning) bool { return w.Code == "deadline" }) // its hold is named
	add := func(severity, code, object, format string, args ...any) {
		if !slices.ContainsFunc(s.Warnings, func(w api.Warning) bool { return w.Code == code && (w.Object == "" || w.Object == object) }) {
			out = append(out, api.Warning{Code: code, Severity: severity, Object: object, Text: fmt.Sprintf(format, args...)})
		}
	}
	if !s.Quorate {
		add("error", "no-quorum", "", "%s has no quorum", s.Node)
		return out // the rest is out of date
	}
	for _, r := range primitivesOf(&api.Resource{Members: s.Resources}) {
		switch {
		case slices.Contains([]string{"failed", "blocked", "unknown", "partial"}, r.State):
			add("error", "resource", r.ID, "%s", whereabouts(r))
		case slices.Contains(s.Idle, r.ID):
			add("error", "not-running", r.ID, "%s should run and does not", r.ID)
		case !r.Managed && !r.Maintenance:
			add("warning", "unmanaged", r.ID, "%s is unmanaged", r.ID)
		}
	}
	for _, h := range s.Holds {
		if h.Kind != cluster.HoldBan {
			add("warning", string(h.Kind), h.Resource+h.Node, "%s is in %s", cmp.Or(h.Resource, h.Node, "the cluster"), h.Kind)
		}
	}
	for _, n := range s.Nodes {
		if n.State != "online" {
			add("warning", "offline", n.Name, "%s is %s", n.Name, n.State)
			continue
		}
		for k := range n.Addresses {
			shared := slices.ContainsFunc(s.Nodes, func(own api.Node) bool { return own.Name == s.Node && own.Name != n.Name && k < len(own.Addresses) })
			told := slices.ContainsFunc(s.Warnings, func(w api.Warning) bool {
				return w.Code == "link-down" && strings.Contains(w.Text, "("+n.Addresses[k]+")")
			})
			if shared && !told && !n.Unwatched && !slices.ContainsFunc(n.Links, func(l api.Link) bool { return l.Link == k && l.Up }) {
				add("warning", "link-down", n.Name, "link %d between %s and %s is down", k+1, s.Node, n.Name)
			}
		}
	}
	for _, f := range s.Failures {
		add("warning", "failure", f.Resource, "%s of %s failed on %s", f.Operation, f.Resource, f.Node)
	}
	return out
}
