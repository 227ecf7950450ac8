package crm

import (
	"fmt"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/scheduler"
)

// crmSimulate shows what the scheduler would do, with the scores that it goes by.
func crmSimulate(c *call) error {
	file := c.flags.StringP("xml-file", "x", "", "read the CIB from this file")
	c.flags.BoolP("live-check", "L", false, "use the cluster's CIB, or CIB_file if set (default)")
	scores := c.flags.BoolP("show-scores", "s", false, "print scores")
	simulate := c.flags.BoolP("simulate", "S", false, "print the planned actions")
	run := c.flags.BoolP("run", "R", false, "same as --simulate")
	if _, err := c.parse(); err != nil {
		return err
	}
	var s *source
	var err error
	if *file != "" {
		s, err = openFile(*file)
	} else {
		s, err = c.open(true)
	}
	if err != nil {
		return err
	}
	m := &monitor{sections: map[string]bool{"nodes": true, "resources": true}, inactive: true}
	if err := m.see(s); err != nil {
		return err
	}
	status := m.text()
	m.status.Quorate = m.quorate
	plan, err := scheduler.Schedule(m.config, m.status, now(), scheduler.Options{Scores: *scores, Reasons: true})
	if err != nil {
		return err
	}
	if *scores {
		fmt.Fprintln(c.out, flattened(status))
		for _, x := range plan.Scores {
			form := "pcmk__primitive_assign: %s allocation score on %s: %s\n"
			if x.Kind == "promotion" {
				form = "%s promotion score on %s: %s\n"
			}
			fmt.Fprintf(c.out, form, x.Resource, x.Node, x.Score)
		}
		fmt.Fprintln(c.out)
	} else {
		fmt.Fprintf(c.out, "Current cluster status:\n%s\n", indented(status))
	}
	if *simulate || *run || !*scores {
		fmt.Fprintln(c.out, "Transition Summary:")
		for _, a := range plan.Actions {
			switch a.Kind {
			case cluster.ActionStart, cluster.ActionStop, cluster.ActionPromote, cluster.ActionDemote, cluster.ActionFence:
				what := a.Instance
				if a.Kind == cluster.ActionFence {
					what = a.Detail
				}
				fmt.Fprintf(c.out, "  * %-10s %-23s ( %s )\n", strings.ToUpper(string(a.Kind[:1]))+string(a.Kind[1:]), what, a.Node)
			}
		}
	}
	return nil
}

func indented(text string) string {
	lines := strings.SplitAfter(text, "\n")
	for i := range lines {
		if strings.TrimSpace(lines[i]) != "" {
			lines[i] = "  " + lines[i]
		}
	}
	return strings.Join(lines, "")
}

// flattened is an outline without its headings and bullets, which is how the original
// prints the status beside scores.
func flattened(outline string) string {
	var b strings.Builder
	for line := range strings.Lines(outline) {
		if !strings.HasSuffix(line, ":\n") {
			b.WriteString(strings.TrimPrefix(strings.TrimLeft(line, " *"), "Online: "))
		}
	}
	return b.String()
}
