package cli

import (
	"cmp"
	"fmt"
	"io"
	"strings"

	"linuxha/internal/testbed/bench"
	"linuxha/internal/testbed/lab"
)

// printOutcomes prints what each disturbance has cost each contender, side by side.
func printOutcomes(out io.Writer, results []bench.Result) {
	var names []string
	rows := map[string][][]string{}
	for _, r := range results {
		contender := r.Name
		if r.Version == "" {
			contender = "ha " + r.Name
		}
		for _, o := range r.Outcomes {
			name := ""
			if rows[o.Disturbance] == nil {
				name, names = o.Disturbance, append(names, o.Disturbance)
			}
			fenced := cmp.Or(strings.Join(o.Fenced, ", "), "none")
			rows[o.Disturbance] = append(rows[o.Disturbance], []string{name, contender, fenced, fmt.Sprintf("%.1f s", o.DowntimeMS/1000)})
		}
	}
	if len(names) == 0 {
		return
	}
	var t table
	t.add("FAULT (ONE RUN)", "CLUSTER", "HOSTS FENCED", "DOWNTIME")
	for _, name := range names {
		for _, row := range rows[name] {
			t.add(row...)
		}
	}
	fmt.Fprintln(out)
	t.print(out)
	fmt.Fprintf(out, "\nIn this table and in the rows named -bmc, the fence device takes %v; elsewhere it is instant.\n", lab.RideOutFenceTime)
}
