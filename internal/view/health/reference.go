package health

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

const referenceIntro = `# Problems

Generated from the table in ~internal/view/health~ by ~go test ./internal/cli -run Reference -update~.

Every output shows the same problems. The worst one decides the result:

| Severity | ~level~ | ~severity~ | ~ha check~ | ~ha status --exit-code~ |
|---|---|---|---|---|
| (no problem) | ~ok~ | | OK | 0 |
| warning | ~degraded~ | ~warning~ | WARNING | 0 |
| critical | ~degraded~ | ~error~ | CRITICAL | 3 |
| outage | ~failing~ | ~error~ | CRITICAL | 3 |

- ~ha status --json~ lists them in ~problems~, and the metrics in ~ha_problem~. Each has a code,
  usually an object, and often a command that fixes it.
- ~warnings~ and ~ha_warning~ leave out the problems that the tables of ~ha status~ show.
- Some outputs keep the code of an earlier release, which is given in brackets. ~ha check --ignore~
  takes the code that ~ha check~ prints, or the one in the first column.
- A forecast is computed on demand, so its problems appear only in the verdict (~ha ready~, ~ha top~,
  the web UI and ~/v1/verdict~).
- The alert column gives the time for which a problem must last before an
  [alert](../operate/monitoring.md#alerts) is sent. A local problem is shown only by its own node.
- ~ha status~ and alerts name the [runbook](../operate/runbooks.md) of a problem that has one. A problem
  that is the symptom of another, such as ~service-down~, names the runbook of its cause.

| Code | Severity | Alert | Meaning | Action |
|---|---|---|---|---|
`

// Reference returns the reference page of the problems.
func Reference() string {
	var b strings.Builder
	b.WriteString(strings.ReplaceAll(referenceIntro, "~", "`"))
	for _, k := range slices.SortedFunc(slices.Values(table), func(a, b kind) int { return strings.Compare(a.code, b.code) }) {
		code := "`" + k.code + "`"
		for _, a := range [][2]string{{"warnings", k.aliases.warnings}, {"check", k.aliases.check}, {"verdict", k.aliases.verdict}, {"alerts", k.aliases.alert}} {
			if a[1] != "" {
				code += fmt.Sprintf(" (%s: `%s`)", a[0], a[1])
			}
		}
		alert := "no"
		switch {
		case k.alerts(k.severity):
			alert = cmp.Or(k.delay, Settle).String()
		case k.foresee != nil:
			alert = "no (forecast)"
		case k.onHost != nil:
			alert = "no (local)"
		}
		name := map[severity]string{warning: "warning", critical: "critical", outage: "outage"}[k.severity]
		action := k.action
		if k.runbook != "" {
			action += fmt.Sprintf(" See the [runbook](../operate/runbooks.md#%s).", k.runbook)
		}
		fmt.Fprintf(&b, "| %s | %s | %s | %s | %s |\n", code, name, alert, k.meaning, action)
	}
	return b.String()
}

// Codes returns the codes of all problems, with their aliases.
func Codes() (codes []string) {
	for _, k := range table {
		codes = append(codes, k.code, k.aliases.warnings, k.aliases.check, k.aliases.verdict, k.aliases.alert)
	}
	slices.Sort(codes)
	return slices.Compact(codes)[1:] // without ""
}
