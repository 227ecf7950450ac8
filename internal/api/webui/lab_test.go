package webui_test

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"linuxha/client"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

const services = `
resource "mail" {
  agent  = "ha:process"
  params = {
    command       = "test ! -e /run/mail-is-broken && echo $$ >/run/mail.pid && PW=s3cret exec sleep infinity"
    shell         = true
    ready_command = "test ! -e /run/mail-is-broken"
  }
}
order "mail-after-site" {
  first = "site"
  then  = "mail"
  kind  = "Optional"
}
`

// screens has each screen and each kind of panel.
var screens = []string{"now", "now?about=service:site", "whatif", "map?without=node:host2&about=network:1", "time", "changes?about=session", "safety?about=device:power", "maintenance?about=node:host1"}

// visit is a browser beside a real cluster.
type visit struct {
	*browser
	lab *lab.Lab
}

func TestInABrowser(t *testing.T) {
	tier.CI(t)
	chromium(t)
	l := labtest.Up(t, lab.Spec{Nodes: 3, Links: 2})
	must(t, l.Form(t.Context(), "normal"))
	must(t, l.Apply(t.Context(), l.BaseConfig("normal")+lab.ServiceConfig(lab.WebServer)+services))
	run := func(name string, test func(visit)) {
		t.Run(name, func(t *testing.T) {
			v := visit{newBrowser(t, l), l}
			must(t, l.Heal(""))
			v.atRest()
			test(v)
		})
	}
	run("sign in and out", visit.signInAndOut)
	run("facts and forecasts", visit.factsAndForecasts)
	run("a service and its address", visit.oneName)
	run("a node of 0.7", visit.olderNode)
	run("a rollback only for the change at fault", visit.rollbackOffer)
	run("move a service", visit.move)
	run("restart a service", visit.restart)
	run("apply and roll back", visit.applyAndRollBack)
	run("watch a fail-over", visit.failOver)
	run("go on from another node", visit.goOn)
	run("through the relay", visit.relay)
	run("a busy node", visit.busyNode)
	run("without quorum", visit.withoutQuorum)
	run("roles", visit.roles)
	run("names stay text", visit.markup)
	run("accessibility", visit.accessibility)
}

func (v visit) ha(node string, args ...string) string {
	v.t.Helper()
	return strings.TrimSpace(labtest.Output(v.t, v.lab, node, append([]string{"ha"}, args...)...))
}

// atRest returns the node that serves the site, and another one.
func (v visit) atRest() (active, other string) {
	v.t.Helper()
	well := func(s *client.Status) bool {
		active = lab.ServedBy(s)
		return v.lab.AllOnline(s) && active != ""
	}
	s, err := v.lab.Await(v.t.Context(), patience, "all is well", well)
	must(v.t, err)
	v.ha(s.Node, "wait")
	_, err = v.lab.Await(v.t.Context(), patience, "all is well", well)
	must(v.t, err)
	if active == "host1" {
		return active, "host2"
	}
	return active, "host1"
}

func (v visit) signIn(node string, flags ...string) (address string) {
	v.t.Helper()
	address = v.ha(node, append([]string{"web"}, flags...)...)
	v.open(address)
	v.sees("header", "live from "+node)
	return address
}

func (v visit) signInAndOut() {
	address := v.signIn("host1")
	history, err := chromedp.Run(v.ctx, chromedp.NavigationEntries())
	must(v.t, err)
	for _, entry := range history.Entries {
		if strings.Contains(entry.URL, "hac_") {
			v.t.Errorf("the code is left in %s", entry.URL)
		}
	}
	v.open(address)
	v.sees("[role=alert]", "still signed in as root, admin.*was used")
	v.do(chromedp.Reload())
	v.press("root, admin")
	v.sees("aside", "host1 answers host2 answers host3 answers")
	v.press("Sign out")
	v.sees("[role=alert]", "You are signed out")
	if rights := v.ha("host1", "access", "list"); strings.Contains(rights, "session") {
		v.t.Errorf("the session is left:\n%s", rights)
	}
	v.open(address)
	v.sees("[role=alert]", "was used")

	v.tabTo("Or paste that address, or a token")
	v.types(v.ha("host1", "access", "grant", "wall", "--token") + kb.Enter)
	v.sees("header", "token wall, viewer")
	v.ha("host2", "access", "revoke", "wall")
	v.sees("[role=alert]", "was ended")
}

const servicesRow = "[aria-label=Services] tbody tr"

func (v visit) killMail() {
	v.t.Helper()
	s, err := v.lab.ClusterStatus(v.t.Context())
	must(v.t, err)
	labtest.Output(v.t, v.lab, lab.PlaceOf(s, "mail"), "sh", "-c", "kill $(cat /run/mail.pid)")
}

func (v visit) factsAndForecasts() {
	active, _ := v.atRest()
	v.signIn("host1")
	v.sees(servicesRow, "^site site-ip, site-web up "+active+" 10.77.1.100 0$")
	v.sees("h1", `^All services are up\.$`)
	v.sees("section", "^Not set up No alert has a recipient")
	v.press("What if something fails?")
	v.sees(".forecast tbody tr", `^site .*\d (ms|s) moves to host`)
	v.lacks(".forecast svg.ok") // the mark of what is running

	v.press("Now")
	v.killMail()
	v.sees(servicesRow, `^mail ha:process up host\d 1 on host\d mail: `)
	v.sees(".degraded h1", `^All services are up\.$`)
	v.sees(".forecast", "tolerates the failure of any one node")
	v.lacks("[aria-label=Risks]")
	v.press("mail")
	v.press("Reset fail counts…")
	v.give("Reset the fail counts of mail")
	v.sees(servicesRow, `^mail ha:process up host\d 0$`)
}

func (v visit) rollbackOffer() {
	v.signIn("host1")
	v.ha("host1", "config", "set", "--yes", "resource.site-web.meta.priority=5")
	for _, node := range v.lab.Nodes() { // the next monitor fails, and then every start
		must(v.t, v.lab.WriteFile(v.t.Context(), node, "/run/mail-is-broken", ""))
	}
	v.sees(servicesRow, "^mail ha:process down .*INFINITY.*INFINITY.*INFINITY")
	v.sees(".failing h1", "^mail is down, and needs you: .* All other services are up")
	v.sees(".failing button", "^Reset the fail counts of mail")
	if text := v.eval("() => document.body.innerText"); strings.Contains(text, "Roll") || strings.Contains(text, "rollback") {
		v.t.Errorf("a rollback of an unrelated change is offered:\n%s", text)
	}
	for _, node := range v.lab.Nodes() {
		labtest.Output(v.t, v.lab, node, "rm", "/run/mail-is-broken")
	}
	v.press("Reset the fail counts of mail…")
	v.give("Reset the fail counts of mail")
	v.sees(servicesRow, "^mail ha:process up")

	// A further failed start, or a late finding of a spare, would outdate the preview. So the fault
	// is one that spares cannot foresee.
	v.ha("host1", "config", "set", "--yes", "resource.mail.params.command=test -e /run/missing", "resource.mail.params.ready_command=test -e /run/missing")
	v.sees(servicesRow, "^mail ha:process down .*INFINITY.*INFINITY.*INFINITY")
	v.atRest()
	v.sees(".failing button", "^Roll back to revision")
	rollback := v.eval("() => document.querySelector('.failing button').textContent.trim()")
	v.press(rollback)
	v.sees("dialog del", "/run/missing")
	v.give(strings.TrimSuffix(rollback, "…"))
	v.ha("host1", "resource", "cleanup", "mail")
	v.sees(servicesRow, "^mail ha:process up")
}

func (v visit) move() {
	active, other := v.atRest()
	v.signIn("host3", "--role", "operator")
	v.press("site")
	v.sees("aside", "Why site runs on "+active)
	v.press("Move to " + other + "…")
	v.sees("dialog", "site moves to "+other+`.*\d (ms|s)`)
	v.sees(":focus", "^Cancel$")
	v.types(kb.Escape)
	v.sees(":focus", "^Move to")
	if now, _ := v.atRest(); now != active {
		v.t.Fatal("the preview has moved it")
	}
	v.types(kb.Enter)
	v.give("Move site to " + other)
	v.sees("aside > p", "on "+other)
	v.sees("aside :focus", "site") // the button has gone
	// The panel names the node as soon as the first member of the group has started there.
	labtest.Eventually(v.t, patience, "the whole site runs on "+other, func() bool {
		_, _, err := v.lab.Output(v.t.Context(), other, "ha", "is", "site", "started", "--on", other)
		return err == nil
	})
	v.press("Timeline")
	v.sees("section", `^Requests.*root \(web\) from 10.77.1.254.* moves site to `+other)
}

func (v visit) restart() {
	pids := func() (all string) {
		for _, node := range v.lab.Nodes() {
			pid, _, _ := v.lab.Output(v.t.Context(), node, "cat", "/run/mail.pid") // absent where it never ran
			all += pid
		}
		return all
	}
	v.signIn("host1", "--role", "operator")
	before := pids()
	v.press("mail")
	v.press("Restart…")
	v.sees("dialog", `mail restarts on host.*ha resource restart mail`)
	if pids() != before {
		v.t.Fatal("the preview has restarted it")
	}
	v.give("Restart mail")
	labtest.Eventually(v.t, patience, "mail has a new process", func() bool { return pids() != before })
	v.press("Unmanage…")
	v.give("Unmanage mail")
	v.sees(servicesRow, "^mail ha:process at risk unmanaged")
	v.sees("h1", "^All services are up. mail is at risk, because .*unmanaged")
	v.press("Manage…")
	v.give("Manage mail again")
	v.sees(servicesRow, "^mail ha:process up")
}

func (v visit) applyAndRollBack() {
	v.signIn("host1")
	v.press("Changes")
	v.tabTo("The running configuration")
	replace := func(old, text string) {
		v.eval(`(old, e = document.activeElement, at = e.value.indexOf(old)) => e.setSelectionRange(at, at + old.length)`, old)
		v.types(text)
	}
	replace(`"the site is up\n"`, "oops(")
	v.press("Preview…")
	v.sees("[role=alert]", `Line \d+`)
	replace("oops(", `"new words"`)
	replace("10.77.1.100", "10.78.1.100")
	v.press("Preview…")
	v.sees("dialog li", "site stops.*cannot run site-ip")
	v.types(kb.Escape)
	v.ha("host2", "config", "set", "--yes", "resource.mail.meta.priority=77")
	v.press("Merge it into my draft")
	v.until(`() => /priority += 77/.test(document.activeElement.value)`)
	replace("10.78.1.100", "10.77.1.100")
	v.press("Preview…")
	v.sees("dialog ins", "new words")
	v.sees("dialog", "site restarts")
	v.serves("the site is up")
	v.give("Apply the change")
	v.serves("new words")

	v.sees("li:first-child ins", "new words")
	v.press("Changes")
	v.press("Roll back…")
	v.sees("dialog del", "new words")
	v.give(v.eval("() => document.querySelector('dialog .primary').textContent"))
	v.serves("the site is up")
}

// serves waits until the site really answers with a text.
func (v visit) serves(text string) {
	v.t.Helper()
	labtest.Eventually(v.t, patience, "the site says "+text, func() bool {
		said, _, _ := v.lab.Output(v.t.Context(), lab.Client, "curl", "-s", "-m", "2", lab.ServiceTarget.String())
		return strings.Contains(said, text)
	})
	v.atRest()
}

// failOver has no fence device at first, so that the page can be seen in the middle of it.
func (v visit) failOver() {
	active, other := v.atRest()
	v.signIn(other)
	v.ha(other, "config", "unset", "--yes", "--allow-removal", "fence_device.power")
	v.sees(".degraded h1", "^All services are up. .*site.* at risk, because .*fence")
	must(v.t, v.lab.Crash(active))
	v.sees(".failing", "site")
	v.press("Confirm that " + active + " is off…")
	v.sees("dialog", `start \S+ on host`)
	v.sees("dialog button:disabled", "Confirm")
	v.tabTo("I have made sure that " + active + " is off")
	v.types(" ")
	v.give("Confirm that " + active + " is off")
	v.lacks(".failing")
	v.press("Timeline")
	v.sees("details", active+" was lost.*site was down for .*over after.*detect.*start")

	shown := v.eval("() => document.querySelector('details summary').innerText.match(/site was down for ([^,;]*)/)[1]")
	if listed := v.ha(other, "availability", "site"); !strings.Contains(listed, " "+shown+" ") {
		v.t.Errorf("the web UI says %q, and 'ha availability':\n%s", shown, listed)
	}

	const lane = `[aria-label="Where everything was"] li`
	v.tabTo("Previous change")
	labtest.Eventually(v.t, patience, "a past moment has the site down", func() bool {
		v.types(kb.Enter)
		return v.eval(`(s) => [...document.querySelectorAll(s)].some((e) => /^site[^]*\ndown$/.test(e.innerText))`, lane) == "true"
	})
	v.ha(other, "config", "rollback", "--yes")
	must(v.t, v.lab.Start(active))
}

func (v visit) goOn() {
	active, _ := v.atRest()
	v.signIn(active)
	v.show("now?about=service:site")
	v.sees("aside > p", "on "+active)
	must(v.t, v.lab.Cut(lab.Cut{Host: active, Direction: lab.Both}))
	v.sees("header", "live from (?!"+active+")")
	v.sees("aside > p", "on (?!"+active+")")
	v.press("Maintenance…")
	v.give("Begin maintenance of site")
	v.press("End maintenance…")
	v.give("End maintenance of site")

	v.press("Stop…")
	v.sees("dialog", "This takes site down")
	must(v.t, v.lab.Cut(lab.Cut{Host: lab.Client, Direction: lab.Both}))
	v.sees("dialog [role=alert]", "Not live")
	v.eval("() => history.back()")
	v.lacks("dialog")
	v.sees("[role=alert]", "Not live")
	v.sees("h1", "^Last known")
	v.lacks("[aria-haspopup]")
	must(v.t, v.lab.Heal(""))
	v.sees("header", "live from")
}

func (v visit) relay() {
	relay := exec.CommandContext(v.t.Context(), labtest.Binary(v.t), "web", "--lab", v.lab.Spec.Name, "--port", "0")
	out, err := relay.StdoutPipe()
	must(v.t, err)
	must(v.t, relay.Start())
	address, err := bufio.NewReader(out).ReadString('\n')
	must(v.t, err)
	v.open(strings.TrimSpace(address))
	v.sees("header", "live from host1")
	must(v.t, v.lab.Cut(lab.Cut{Host: "host1", Link: 1, Direction: lab.Both}))
	v.sees("header", "live from host[23]")
	sessions := func() int { return strings.Count(v.ha("host2", "access", "list"), "session") }
	before := sessions()
	must(v.t, relay.Process.Signal(os.Interrupt))
	must(v.t, relay.Wait())
	labtest.Eventually(v.t, patience, "the relay has ended its session", func() bool { return sessions() == before-1 })
}

// withoutQuorum leaves host1 in reach of the browser alone. Without a fence device it stays on.
func (v visit) withoutQuorum() {
	v.ha("host1", "config", "unset", "--yes", "--allow-removal", "fence_device.power")
	v.signIn("host1")
	for _, peer := range []string{"host2", "host3"} {
		must(v.t, v.lab.Cut(lab.Cut{Host: "host1", Peer: peer, Direction: lab.Both}))
	}
	v.sees("header", "live from host[23]")
	v.signIn("host1")
	v.sees("header", "root, viewer")
	v.sees("[role=alert]", "host1 has no quorum")
	v.sees(servicesRow, "^site .* (down|at risk) ") // host1 may be the node that still serves it
	v.sees("h1", "host1 has no quorum without host2 and host3")
	v.sees(".forecast", "No forecast is available")
	for _, screen := range []string{"whatif", "map?without=node:host2", "safety?about=service:site", "maintenance", "time"} {
		v.show(screen)
	}
	v.ha("host2", "config", "rollback", "--yes")
}

func (v visit) roles() {
	for role, want := range map[string]string{"viewer": "", "operator": "Standby… Stop…", "admin": "Standby… Stop… Fence… back… s3cret"} {
		v.signIn("host1", "--role", role)
		shown := ""
		for _, screen := range screens {
			v.show(screen)
			shown += v.eval("() => document.body.innerText + document.querySelector('textarea')?.value")
			if role == "viewer" {
				v.lacks("[aria-haspopup], textarea:read-write")
			}
		}
		for _, word := range []string{"Standby…", "Stop…", "Fence…", "back…", "s3cret"} {
			if got := strings.Contains(shown, word); got != strings.Contains(want, word) {
				v.t.Errorf("%s sees %q: %v", role, word, got)
			}
		}
	}
}

func (v visit) markup() {
	const name = `<img src=x id=made onerror=document.title=1>`
	v.ha("host1", "config", "set", "--yes", "resource.site-web.params.content="+name)
	v.open("https://" + client.WithPort(lab.Address(1, 1).String()))
	v.tabTo("Or paste that address, or a token")
	v.types(v.ha("host1", "access", "grant", name, "--token", "--role", "admin") + kb.Enter)
	for screen, where := range map[string]string{"now": "header", "time": "main", "changes": "ins", "map?about=node:" + name: "aside"} {
		v.show(screen)
		v.sees(where, name)
		v.lacks("#made")
	}
}

func (v visit) accessibility() {
	axe, err := os.ReadFile("../../../web/node_modules/axe-core/axe.min.js")
	if err != nil {
		v.t.Skip("axe is not installed: scripts/test-deps fetches it with npm")
	}
	v.signIn("host1")
	v.eval("() => {" + string(axe) + "\n}")
	check := func(what string) {
		v.until("() => !document.getAnimations().length")
		if found := v.eval(`async () => (await axe.run()).violations.map((v) => v.help + ': ' + v.nodes[0].html).join('\n')`); found != "" {
			v.t.Errorf("%s:\n%s", what, found)
		}
		if v.eval("() => document.documentElement.scrollWidth > innerWidth") == "true" {
			v.t.Errorf("%s is wider than the window", what)
		}
	}
	for scheme, width := range map[string]int64{"light": 1440, "dark": 390} {
		v.do(chromedp.EmulateViewport(width, 900))
		_, err := chromedp.Call(v.ctx, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: scheme}}})
		must(v.t, err)
		for _, screen := range screens {
			if width < 1000 && !strings.HasPrefix(screen, "now") { // a panel takes the screen's place there
				screen, _, _ = strings.Cut(screen, "?")
			}
			v.show(screen)
			check(fmt.Sprint(screen, ", ", scheme, ", ", width))
		}
		v.press("Standby…")
		v.sees("dialog", "Afterwards")
		check("a dialog, " + scheme)
		v.types(kb.Escape)
	}
}

func TestAThousandResourcesOnASlowLine(t *testing.T) {
	tier.Release(t)
	chromium(t)
	l := labtest.Up(t, lab.Spec{Nodes: 3, Links: 1})
	must(t, l.Form(t.Context(), "patient"))
	v := visit{newBrowser(t, l), l}
	text := v.lab.BaseConfig("patient") + lab.ServiceConfig(lab.WebServer)
	for i := range 1000 {
		text += fmt.Sprintf("resource \"job-%d\" {\n agent = \"ha:process\"\n params = { command = \"sleep infinity\" }\n}\n", i)
	}
	must(v.t, v.lab.Apply(v.t.Context(), text))
	v.atRest()
	v.slow.Store(true)
	v.signIn("host1")
	v.sees("main", "1001 of 1001 up")
	for _, screen := range []string{"whatif", "map", "time", "now"} {
		v.show(screen)
		v.until("() => document.querySelectorAll('*').length < 3000")
	}
	v.types("/" + kb.Backspace + "job-777") // unlike a keyboard, the driver types a key that the page has taken
	v.press("job-777")
	v.press("Stop…")
	v.give("Stop job-777")
	v.sees("tbody", "^job-777 ha:process stopped")
}
