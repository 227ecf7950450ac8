package ops

import (
	"fmt"
	"strings"

	"linuxha/client"
)

// Reference returns the manual's page of operations.
func Reference() string {
	var b strings.Builder
	b.WriteString(`# Operations

Generated from the table in ` + "`internal/ops` by `go test ./internal/cli -run Reference -update`" + `.

The command line, the web UI and [the API](api.md#making-changes) share these operations, with the
same roles and the same checks. Each is one log entry, which the cluster completes by itself.
` + "`--dry-run` and `POST /v1/orders/preview`" + ` show what one would do. An operation on a fence device
always needs the role admin. Optional fields are in brackets.

`)
	b.WriteString("| `do` | Command | Role | Fields | Effect | Refused | In the event log |\n|---|---|---|---|---|---|---|\n")
	for _, op := range operations() {
		var fields []string
		for _, a := range op.needs {
			fields = append(fields, "`"+string(a)+"`")
		}
		for _, a := range op.takes {
			fields = append(fields, "[`"+string(a)+"`]")
		}
		fmt.Fprintf(&b, "| `%s` | `%s` | %s | %s | %s | %s | %s |\n", op.name, op.command, op.role, strings.Join(fields, " "), op.summary, op.refuses, op.auditExample())
	}
	b.WriteString("\n## Fields\n\n| Field | Meaning |\n|---|---|\n")
	for _, a := range argumentsOf(&client.Order{}) {
		fmt.Fprintf(&b, "| `%s` | %s |\n", a.argument, a.meaning)
	}
	return b.String()
}

func (op *operation) auditExample() string {
	o := &client.Order{Resource: "site", Node: "beta", Ticket: "west", Revision: 12}
	switch {
	case op.audit != nil:
		return "anna " + op.audit(o)
	case op.note != nil:
		return "configuration changed by anna: " + op.note(o)
	}
	return ""
}
