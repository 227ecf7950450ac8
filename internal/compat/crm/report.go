package crm

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// crmReport gathers what those need who look for the cause of something: the CIB, the
// state of nodes and resources, votes and links, each as the tool for it prints it, and
// without passwords.
func crmReport(c *call) error {
	to := c.flags.String("dest", "crm_report", "directory to create")
	c.flags.Bool("sos-mode", false, "has no effect: other hosts are never contacted")
	for _, x := range [][2]string{{"single-node", "S"}, {"as-directory", "d"}} {
		c.flags.BoolP(x[0], x[1], false, "has no effect: always enabled")
	}
	for _, x := range [][2]string{{"from", "f"}, {"to", "t"}, {"nodes", "n"}, {"cluster", ""}} {
		c.flags.StringP(x[0], x[1], "", "has no effect: the report covers the current state")
	}
	secret := c.flags.StringArrayP("sanitize", "p", nil, "names of values to redact, in addition to passw.*")
	if _, err := c.parse(); err != nil {
		return err
	}
	names, err := regexp.Compile("(?i)" + strings.Join(append(*secret, "passw.*"), "|"))
	if err != nil {
		return fail(exitUsage, "--sanitize: %v", err)
	}
	s, err := c.open(true)
	if err != nil {
		return err
	}
	cib, err := s.tree()
	if err != nil {
		return err
	}
	for e := range cib.All() {
		if e.Name == "nvpair" && names.MatchString(e.Get("name")) {
			e.Set("value", "****")
		}
	}
	if err := os.MkdirAll(*to, 0o700); err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(*to, "cib.xml"), []byte(cib.String()), 0o600); err != nil {
		return err
	}
	for name, args := range map[string][]string{
		"crm_mon.txt": {"crm_mon", "-1rAfot"}, "members.txt": {"crm_node", "-l"},
		"quorum.txt": {"corosync-quorumtool"}, "links.txt": {"corosync-cfgtool"},
	} {
		var out bytes.Buffer
		part := &call{called: args[0], name: args[0], args: args[1:], in: c.in, out: &out, err: &out, getenv: c.getenv}
		run(part) // what it complains of is in the report
		if err := os.WriteFile(filepath.Join(*to, name), out.Bytes(), 0o600); err != nil {
			return err
		}
	}
	return nil
}
