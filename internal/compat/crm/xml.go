package crm

import (
	"fmt"
	"strings"

	"linuxha/internal/compat/cib"
)

// printXML prints what fill adds in the form that all tools share.
func (c *call) printXML(fill func(root *cib.Tree)) { fmt.Fprint(c.out, c.resultXML(fill)) }

func (c *call) resultXML(fill func(root *cib.Tree)) string {
	root := cib.NewTree("pacemaker-result", "api-version", "2.25", "request", strings.Join(append([]string{c.called}, c.args...), " "))
	fill(root)
	root.Add(cib.NewTree("status", "code", "0", "message", "OK"))
	return root.String()
}
