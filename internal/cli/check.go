package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"linuxha/client"
	"linuxha/internal/view/health"
	"linuxha/internal/view/status"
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
	State    string           `json:"state"`
	Code     int              `json:"code"`
	Summary  string           `json:"summary"`
	Problems []client.Warning `json:"problems"` // errors first
	Counts   map[string]int   `json:"counts"`

	stateless bool // the daemon knows none of the counts; programs still get their keys
}

func newCheck() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "check",
		Short: "Report cluster health in one line, as a Nagios or Icinga plugin",
		Long: `Print one line with performance data, and exit like a monitoring plugin:

    0 OK
    1 WARNING    for example: a link is down, a node was shut down or is in standby, something is
                 in maintenance, a failure is not cleaned up, a spare could not start a service,
                 a planned start, move or restart is under way, a node is lost while every service
                 is served and has a spare
    2 CRITICAL   for example: a resource is down, no quorum, a lost node leaves a service
                 without a spare, a node is unexpectedly off, a fence device fails
    3 UNKNOWN    the daemon does not respond in time, or the command line is invalid

Each problem has its code in brackets, for use with --ignore. All are listed in
docs/reference/problems.md. For the effect of a further failure, run 'ha ready'.`,
		Example: "  ha check\n  ha check --ignore standby,maintenance",
	}
	asJSON := addJSON(cmd)
	ignore := cmd.Flags().StringSlice("ignore", nil, "problem codes to ignore")
	timeout := cmd.Flags().Duration("timeout", 8*time.Second, "how long to wait for the daemon")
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
		return end(checkup{Code: checkUnknown, Summary: why, Problems: []client.Warning{}, Counts: map[string]int{}})
	}
	cmd.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error { return unknown(flagError(cmd, err)) })
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) > 0 {
			return unknown("'ha check' takes no arguments; 'ha config check FILE' checks a file")
		}
		ctx, cancel := context.WithTimeout(cmd.Context(), *timeout)
		defer cancel()
		s, err := statusWithHealth(ctx)
		switch {
		case err == nil:
			for _, code := range *ignore {
				if !isProblemCode(s, code) { // no error: 0.4 accepted any code
					fmt.Fprintf(cmd.ErrOrStderr(), "warning: --ignore: there is no problem code %q; docs/reference/problems.md lists them\n", code)
				}
			}
			return end(examine(s, *ignore))
		case ctx.Err() != nil:
			return unknown(fmt.Sprintf("the daemon did not respond within %s", *timeout))
		}
		return unknown(err.Error())
	}
	return cmd
}

// isProblemCode reports whether this version or the daemon's status has a code.
func isProblemCode(s *client.Status, code string) bool {
	return slices.Contains(health.Codes(), code) || slices.ContainsFunc(s.Problems, func(p client.Warning) bool { return p.Code == code })
}

// line is the output of a plug-in, in which "|" begins the figures.
func (c *checkup) line() string {
	line := "HA " + c.State + " - " + strings.Join(strings.Fields(strings.ReplaceAll(c.Summary, "|", "/")), " ")
	if len(c.Counts) == 0 || c.stateless {
		return line
	}
	line += " |"
	for _, name := range slices.Sorted(maps.Keys(c.Counts)) {
		line += fmt.Sprintf(" %s=%d", name, c.Counts[name])
	}
	return line
}

// mostNamed is how many problems the one line has room for.
const mostNamed = 3

func examine(s *client.Status, ignore []string) checkup {
	counts := map[string]int{"nodes": len(s.Nodes), "nodes_online": 0, "resources": 0, "resources_running": 0, "failures": len(s.Failures)}
	for _, n := range s.Nodes {
		if n.State == "online" {
			counts["nodes_online"]++
		}
	}
	for _, r := range primitivesOf(&client.Resource{Members: s.Resources}) {
		if counts["resources"]++; slices.ContainsFunc(r.On, func(i client.Instance) bool { return status.Describe(i).Serves() }) {
			counts["resources_running"]++
		}
	}
	c := checkup{Counts: counts, Problems: []client.Warning{}}
	c.stateless = slices.ContainsFunc(s.Problems, func(p client.Warning) bool { return p.Code == health.NoState })
	for _, p := range s.Problems {
		if !slices.Contains(ignore, p.Code) && !slices.Contains(ignore, cmp.Or(p.Alias, p.Code)) {
			p.Code, p.Alias = cmp.Or(p.Alias, p.Code), ""
			c.Problems = append(c.Problems, p)
		}
	}
	if len(c.Problems) == 0 && c.stateless {
		c.Summary = "this daemon has no state"
		return c
	}
	if len(c.Problems) == 0 {
		c.Summary = fmt.Sprintf("%s: %d of %d nodes online, %d of %d resources running", s.Cluster, counts["nodes_online"], counts["nodes"], counts["resources_running"], counts["resources"])
		return c
	}
	if c.Code = checkWarning; health.Critical(c.Problems) {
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

// statusWithHealth refuses a status without a level, because its lack of problems would pass for health.
func statusWithHealth(ctx context.Context) (*client.Status, error) {
	s, err := connect().Status(ctx)
	if err == nil && s.Level == "" {
		return nil, errors.New("the daemon is too old for this version of ha; run 'ha upgrade check'")
	}
	return s, err
}
