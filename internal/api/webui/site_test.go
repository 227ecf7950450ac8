package webui_test

import (
	"regexp"
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// Two hosts without a fence device, with a balanced VRRP address.
func TestASiteInABrowser(t *testing.T) {
	tier.Release(t)
	chromium(t)
	labtest.NeedPrograms(t, "nft")
	l := labtest.Up(t, lab.Spec{Nodes: 2, Links: 1})
	v, first := visit{newBrowser(t, l), l}, lab.Address(1, 1).String()
	v.ha("host1", "init", "--daemon", "--name", "front", "--link", first)
	token := regexp.MustCompile(`--token (\S+)`).FindStringSubmatch(v.ha("host1", "token"))[1]
	v.ha("host2", "join", first, "--token", token, "--daemon", "--link", lab.Address(2, 1).String())
	server := lab.ProcessServer + "check {\ncommand = \"test ! -e /run/broken\"\non_fail = \"withdraw\"\n}\n"
	must(t, l.Apply(t.Context(), "cluster \"front\" {}\n"+lab.FrontConfig(server, lab.ServiceTarget.Addr(), lab.BalanceParams)))
	v.signIn("host2")
	v.sees("tr", `front .* up host1, host2 10.77.1.100 on host\d backup on host\d balances host1 \d+ %, host2 \d+ %`)

	v.show("now?about=service:front")
	for range 2 { // to the backup, and back again
		v.sees("aside button", "^Move to")
		backup := v.eval("() => document.querySelector('aside').innerText.match(/Move to (\\w+)/)[1]")
		v.press("Move to " + backup + "…")
		v.give("Move front to " + backup)
		v.sees("tr", "10.77.1.100 on "+backup+" backup on")
	}

	labtest.Shell(t, l, "host1", "touch /run/broken")
	v.sees("tr", "host2 unhealthy on host1")
	v.sees("tr", "10.77.1.100 .*on host2 unfit on host1")
	v.sees("aside", "Health checks .* test exited with 1 failing passing")

	must(t, l.Crash("host1"))
	v.sees(".health", "^All services are up. front is at risk, because host1 is lost")
	labtest.Shell(t, l, "host2", "touch /run/broken")
	v.sees(".health", "^front is down")
	v.sees("tr", "^front .* down .* 10.77.1.100 on host2 balances host2 unhealthy")
	v.sees("aside", "Unobserved")
}
