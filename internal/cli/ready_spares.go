package cli

import (
	"fmt"
	"strings"
	"time"

	"linuxha/internal/cluster/report"
	"linuxha/internal/policy/fitness"
)

// spares shows what has passed and failed on each spare node. Nodes with the same
// evidence share a row.
func (p readyText) spares(services []report.Service) {
	t, shown, hidden := &table{}, 0, 0
	p.heading(t, "SERVICE", "SPARE", "FITNESS", "EVIDENCE")
	colours := map[fitness.Verdict]func(string) string{fitness.Fit: p.good, fitness.Unfit: p.warn}
	for _, s := range services {
		var rows []string // the verdict and the evidence, in lines
		nodes := map[string][]string{}
		for _, x := range s.Spares {
			lines := append([]string{x.Verdict}, x.Faults...)
			if x.Requests != nil {
				lines = append(lines, "verified: "+strings.Join(x.Requests, ", "))
			}
			if x.FrontPages != nil {
				lines = append(lines, "front page only: "+strings.Join(x.FrontPages, ", "))
			}
			if len(x.Verified) > 0 {
				lines = append(lines, "passed: "+strings.Join(x.Verified, ", "))
			}
			if !x.Claimed.IsZero() {
				lines = append(lines, "last claim: "+ago(time.Now(), x.Claimed))
			}
			for _, name := range x.LacksSlots {
				lines = append(lines, "lacks slot "+name+", so its consumer could not continue")
			}
			row := strings.Join(lines, "\n")
			if nodes[row] = append(nodes[row], x.Node); len(nodes[row]) == 1 {
				rows = append(rows, row)
			}
		}
		for _, row := range rows {
			verdict, evidence, _ := strings.Cut(row, "\n")
			if shown++; shown > mostRows {
				hidden++
				continue
			}
			if colour := colours[fitness.Verdict(verdict)]; colour != nil {
				verdict = colour(verdict)
			}
			cells := []string{s.ID, someNodes(nodes[row]), verdict}
			for line := range strings.SplitSeq(evidence, "\n") {
				t.add(append(cells, line)...)
				cells = []string{"", "", ""}
			}
		}
	}
	if shown > 0 {
		fmt.Fprintln(p.out)
		t.print(p.out)
	}
	if hidden > 0 {
		fmt.Fprintf(p.out, "and %d more: ha ready SERVICE, or --json\n", hidden)
	}
}
