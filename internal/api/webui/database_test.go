package webui_test

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/chromedp/chromedp"

	"linuxha/client"
	"linuxha/internal/testbed/acceptance"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// With -artifacts, the test keeps a screenshot of each state.
func TestADatabaseInABrowser(t *testing.T) {
	tier.Release(t)
	chromium(t)
	acceptance.Need(t, labtest.PostgresPackage)
	l := labtest.Up(t, lab.Spec{Nodes: 3, Links: 2, Witness: true})
	must(t, l.Form(t.Context(), "normal"))
	must(t, l.Apply(t.Context(), l.BaseConfig("normal")+"postgres \"db\" {\naddress = \"10.77.1.100/24\"\nport = 5433\n}\n"))
	s, err := l.Await(t.Context(), patience, "a replica confirms", func(s *client.Status) bool { return len(s.Databases) == 1 && s.Databases[0].Protected })
	must(t, err)
	primary, replica := "host1", "host2"
	if s.Databases[0].Primary == replica {
		primary, replica = replica, primary
	}
	v := visit{newBrowser(t, l), l}
	v.signIn("host3")
	v.show("now?about=service:db")
	v.sees("aside", "1 replica confirms each commit.*"+replica+" streaming, confirms lag .*host=10.77.1.100 port=5433")
	v.sees("tr", "db .* replica on "+replica+" 10.77.1.100 on "+primary)
	v.sees("aside button", "^Switchover to "+replica)
	v.screenshot("healthy")

	v.ha(primary, "postgres", "psql", "db", "--", "-c", "create table t as select repeat('x', 1000) from generate_series(1, 100000)")
	labtest.Shell(t, l, replica, "ha postgres rebuild --yes --wait 0 db "+replica+
		"; until grep -q '[1-9][0-9]*/[0-9]* kB' /run/ha/postgres/db-server.log && kill -STOP $(pidof pg_basebackup); do sleep 0.01; done")
	v.sees("aside", "serving without a synchronous replica.*"+replica+` rebuilding \d+ % of`)
	v.until("() => !document.querySelector('aside').innerText.includes('Switchover to')")
	v.screenshot("rebuilding")
	labtest.Shell(t, l, replica, "kill -CONT $(pidof pg_basebackup)")
	v.sees("aside", replica+" streaming, confirms")

	v.ha(primary, "node", "standby", replica)
	v.sees("aside", "serving without a synchronous replica")
	must(t, l.Blackout(primary))
	labtest.Eventually(t, patience, "the fencing is confirmed", func() bool {
		_, err := l.HA(t.Context(), replica, "fence", "confirm", "--yes", primary)
		return err == nil
	})
	v.ha(replica, "node", "online", replica)
	v.sees("aside", "waiting for "+primary+".*"+replica+" awaiting a primary")
	v.sees("body", "ha postgres promote db "+replica+" --accept-loss")
	v.screenshot("blocked")
}

func TestADatabaseWithoutFencingInABrowser(t *testing.T) {
	tier.Release(t)
	chromium(t)
	acceptance.Need(t, labtest.PostgresPackage)
	l := labtest.Up(t, lab.Spec{Nodes: 3, Links: 1, NoFenceDevice: true})
	must(t, l.Form(t.Context(), "normal"))
	must(t, l.Apply(t.Context(), l.BaseConfig("normal")+"postgres \"db\" {\npromote_after = \"sealing\"\nport = 5433\n}\n"))
	s, err := l.Await(t.Context(), patience, "a replica confirms", func(s *client.Status) bool { return len(s.Databases) == 1 && s.Databases[0].Protected })
	must(t, err)
	primary, replica := s.Databases[0].Primary, "host3"
	if primary == replica {
		replica = "host2"
	}
	v := visit{newBrowser(t, l), l}
	v.signIn(replica)
	look := func(name, screen, pattern string) {
		v.show(screen)
		v.sees("body", pattern)
		v.screenshot(name)
	}
	look("healthy", "now?about=service:db", "not needed.*streaming, confirms.*streaming, confirms.*jdbc:postgresql://host1:5433")
	look("fencing", "safety", "Not needed: databases use promote_after")
	must(t, l.Crash(primary))
	look("revoked", "now?about=service:db", "All services are up. db is at risk, because "+primary+" is lost.*confirms each commit.*"+primary+" cut off")
	look("first-screen", "now", "db has moved from "+primary)
	if text := v.eval("() => document.body.innerText"); regexp.MustCompile("clone|unclean|revoked|sealed").MatchString(text) {
		t.Errorf("the first screen speaks of mechanisms:\n%s", text)
	}
	look("map", "map", primary+" lost")
	look("timeline", "time", "revoke db-server is revoked.*start")
}

func (b *browser) screenshot(name string) {
	b.t.Helper()
	image, err := chromedp.Run(b.ctx, chromedp.CaptureScreenshot())
	must(b.t, err)
	must(b.t, os.WriteFile(filepath.Join(b.t.ArtifactDir(), name+".png"), image, 0o644))
}
