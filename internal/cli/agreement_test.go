package cli

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"

	"linuxha/client"
	"linuxha/internal/api"
	"linuxha/internal/cli/top"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/daemon/alert"
	"linuxha/internal/ops"
	"linuxha/internal/view/health"
)

// grade is how each output has to show a situation.
type grade struct {
	level      client.Level
	check      int
	statusExit int
}

var (
	healthy  = grade{client.LevelOK, checkOK, 0}
	warning  = grade{client.LevelDegraded, checkWarning, 0}
	critical = grade{client.LevelDegraded, checkCritical, ExitTrouble}
	outage   = grade{client.LevelFailing, checkCritical, ExitTrouble}
)

// situation is a state of the world, and what has to be reported of it.
type situation struct {
	name  string
	pair  bool // two nodes instead of three
	cause func(*world)
	grade
	problems string // their codes
	alerts   string // the codes of the open ones
	site     string // its level, and "here" if it runs on alpha
	primary  bool   // of db is on alpha
	unready  bool   // 'ha ready' exits with 3
}

func (s *situation) build(t *testing.T) *world {
	nodes := []string{"alpha", "beta", "gamma"}
	if s.pair {
		nodes = nodes[:2]
	}
	w := newWorld(t, nodes...)
	s.cause(w)
	return w
}

func TestAllOutputsAgree(t *testing.T) {
	for _, s := range slices.Concat(situations, tiebreakerSituations, guestSituations, storageSituations, volumeSituations, unitSituations) {
		t.Run(s.name, func(t *testing.T) {
			o := serveWorld(t, api.NewHandler(s.build(t)))
			problems := o.status(&s)
			o.check(&s, problems)
			o.top(o.ready(&s, problems))
			o.webUI(&s)
			o.metrics(&s)
			o.here(&s)
			synctest.Test(t, func(t *testing.T) { expectCodes(t, "alerts", openAlerts(t, s.build(t)), s.alerts) })
		})
	}
}

// A daemon of version 0.5 sends neither a level nor problems.
func TestAStatusWithoutALevelIsNotHealthy(t *testing.T) {
	o := serveWorld(t, http.HandlerFunc(func(out http.ResponseWriter, _ *http.Request) {
		_ = json.NewEncoder(out).Encode(client.Status{Cluster: "shop"})
	}))
	var c checkup
	if exit := o.run(&c, "check"); exit != checkUnknown || !strings.Contains(c.Summary, "too old") {
		t.Errorf("exit code %d: %+v", exit, c)
	}
}

// outputs asks a daemon's API in all the ways that users do.
type outputs struct {
	*testing.T
	root    string
	handler http.Handler
}

func serveWorld(t *testing.T, handler http.Handler) outputs {
	root, err := os.MkdirTemp("", "ha") // the name of a test is too long for a socket
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(root) })
	socket := client.SocketPath(root)
	if err := os.MkdirAll(filepath.Dir(socket), 0o700); err != nil {
		t.Fatal(err)
	}
	listener, err := net.Listen("unix", socket)
	if err != nil {
		t.Fatal(err)
	}
	server := &http.Server{Handler: handler}
	go server.Serve(listener)
	t.Cleanup(func() { server.Close() })
	return outputs{t, root, handler}
}

// run runs a command with --json, decodes its output, and returns its exit code.
func (o outputs) run(result any, args ...string) int {
	o.Helper()
	var out bytes.Buffer
	cmd := newRoot(args...)
	cmd.SetArgs(append(args, "--json", "--root", o.root))
	cmd.SetOut(&out)
	err := cmd.Execute()
	if bad := json.Unmarshal(out.Bytes(), result); bad != nil {
		o.Fatalf("ha %s: %v, %v", args[0], err, bad)
	}
	if exit, ok := errors.AsType[*ExitError](err); ok {
		return exit.Code
	}
	return 0
}

func (o outputs) request(method, path, body string) *httptest.ResponseRecorder {
	answer, request := httptest.NewRecorder(), httptest.NewRequest(method, path, strings.NewReader(body))
	request.Header.Set("Content-Type", "application/json")
	o.handler.ServeHTTP(answer, request)
	return answer
}

func expectCodes(t *testing.T, output string, codes []string, want string) {
	t.Helper()
	slices.Sort(codes)
	if got := strings.Join(slices.Compact(codes), " "); got != want {
		t.Errorf("%s: %q, want %q", output, got, want)
	}
}

func codesOf(problems []client.Warning) (codes []string) {
	for _, p := range problems {
		codes = append(codes, p.Code)
	}
	return codes
}

func (o outputs) status(s *situation) []client.Warning {
	var v client.Status
	if exit := o.run(&v, "status", "--exit-code"); exit != s.statusExit || v.Level != s.level {
		o.Errorf("ha status: %s with exit code %d, want %+v: %+v", v.Level, exit, s.grade, v.Problems)
	}
	expectCodes(o.T, "ha status", codesOf(v.Problems), s.problems)
	if s.grade == outage && len(v.Warnings) == 0 && v.Services != nil {
		o.Error("ha status prints no warning")
	}
	return v.Problems
}

func (o outputs) check(s *situation, problems []client.Warning) {
	var c, ignoring checkup
	if exit := o.run(&c, "check"); exit != s.check || len(c.Problems) != len(problems) {
		o.Errorf("ha check: exit code %d, want %d: %+v", exit, s.check, c)
	}
	if exit := o.run(&ignoring, "check", "--ignore", strings.Join(codesOf(c.Problems), ",")); exit != checkOK {
		o.Errorf("ha check does not ignore the codes that it prints: %+v", ignoring)
	}
}

// ready checks that the verdict differs from the status by its forecast alone.
func (o outputs) ready(s *situation, problems []client.Warning) client.Verdict {
	var r client.Readiness
	if exit := o.run(&r, "ready"); (exit == ExitTrouble) != s.unready {
		o.Errorf("ha ready: exit code %d: %+v", exit, r.Verdict)
	}
	var facts []string
	level := s.level
	for _, line := range append(r.Verdict.Others, r.Verdict.Trouble) {
		switch {
		case !health.IsProblem(line):
		case !line.Forecast:
			facts = append(facts, strings.Replace(line.Code, health.Away, health.ServiceDown, 1))
		case level == client.LevelOK:
			level = line.Level
		}
	}
	expectCodes(o.T, "ha ready", facts, s.problems)
	if r.Verdict.Level != level || s.unready && !health.IsProblem(r.Verdict.Trouble) {
		o.Errorf("ha ready: %+v, want the level %s; the status has %+v", r.Verdict, level, problems)
	}
	return r.Verdict
}

// top waits until 'ha top' shows the verdict with the mark of its level, or the headline if a service is down.
func (o outputs) top(verdict client.Verdict) {
	o.Setenv("NO_COLOR", "1")
	o.Setenv("LC_ALL", "C")
	terminal, tty := openTerminal(o.T)
	ctx, cancel := context.WithCancel(o.Context())
	ended := make(chan error)
	go func() { ended <- top.Run(ctx, client.NewClient(client.SocketPath(o.root)), tty, tty, "") }()
	mark := map[client.Level]string{client.LevelOK: "* ", client.LevelDegraded: "! ", client.LevelFailing: "X "}[verdict.Level]
	want, styles := mark+verdict.Text[:min(len(verdict.Text), 25)], regexp.MustCompile(`\x1b\[[0-9;]*m`)
	if verdict.Code == health.Away {
		want = verdict.Headline[:min(len(verdict.Headline), 25)]
	}
	if _, err := terminal.WriteString("6"); err != nil { // the problems, for which the banner may have no room
		o.Fatal(err)
	}
	var screen []byte
	for buffer := make([]byte, 1<<16); !bytes.Contains(styles.ReplaceAll(screen, nil), []byte(want)); {
		n, err := terminal.Read(buffer)
		if screen = append(screen, buffer[:n]...); err != nil {
			o.Errorf("ha top does not show %q (%v): %q", want, err, screen)
			break
		}
	}
	cancel()
	terminal.Close() // or a full buffer would block top
	<-ended
}

func openTerminal(t *testing.T) (terminal, tty *os.File) {
	fd, err := unix.Open("/dev/ptmx", unix.O_RDWR|unix.O_NOCTTY|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	terminal = os.NewFile(uintptr(fd), "ptmx")
	number, err := unix.IoctlGetInt(fd, unix.TIOCGPTN)
	if err = errors.Join(err, unix.IoctlSetPointerInt(fd, unix.TIOCSPTLCK, 0), terminal.SetReadDeadline(time.Now().Add(time.Minute))); err == nil {
		tty, err = os.OpenFile(fmt.Sprint("/dev/pts/", number), os.O_RDWR|unix.O_NOCTTY, 0)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { tty.Close() })
	return terminal, tty
}

func (o outputs) webUI(s *situation) {
	var news client.News
	if answer := o.request("POST", "/v1/news", "{}"); json.Unmarshal(answer.Body.Bytes(), &news) != nil || news.Status == nil {
		o.Fatalf("/v1/news: %s", answer.Body)
	}
	expectCodes(o.T, "/v1/news", codesOf(news.Status.Problems), s.problems)
	o.sameWords(news.Status)
	if site := news.Status.Services[0]; news.Status.Level != s.level || string(site.Level) != strings.Fields(s.site)[0] {
		o.Errorf("/v1/news: %s and %+v, want %s and %q", news.Status.Level, site, s.level, s.site)
	}
}

// sameWords checks that 'ha status' prints the labels that the web UI gets, and that no problem is green there.
func (o outputs) sameWords(s *client.Status) {
	var page strings.Builder
	printStatus(&page, style{}, s)
	expectRow := func(name string, label client.Label) {
		row := regexp.MustCompile("(?m)^ *" + regexp.QuoteMeta(name) + " +" + regexp.QuoteMeta(label.String()))
		if label.Word == "" || label.Level == "" || !row.MatchString(page.String()) {
			o.Errorf("%s has the label %+v, but 'ha status' prints:\n%s", name, label, &page)
		}
	}
	for _, n := range s.Nodes {
		expectRow(n.Name, n.Label)
	}
	for _, x := range s.NamedServices {
		expectRow(x.Name, x.Label)
	}
	for _, d := range s.Databases {
		for _, c := range d.Copies {
			expectRow(c.Node, c.Label)
		}
	}
	for _, x := range s.Services {
		if x.Label.Level == "" || x.Label.Level == client.LabelOK && x.State != client.ServiceUp {
			o.Errorf("%s is %s, and has the label %+v", x.ID, x.State, x.Label)
		}
	}
	if s.Label.Level == client.LabelOK && s.Problems != nil {
		o.Errorf("the headline has the label %+v beside %+v", s.Label, s.Problems)
	}
}

func (o outputs) metrics(s *situation) {
	text := o.request("GET", "/metrics", "").Body.String()
	labels := func(pattern string) (values []string) {
		for _, match := range regexp.MustCompile("(?m)^"+pattern+"$").FindAllStringSubmatch(text, -1) {
			values = append(values, match[1])
		}
		return values
	}
	expectCodes(o.T, "ha_health", labels(`ha_health{level="(\w+)"} 1`), string(s.level))
	expectCodes(o.T, "ha_problem", labels(`ha_problem{code="([\w-]+)".*} 1`), s.problems)
	up := labels(`ha_resource_up{resource="(\w+)"} 1`)
	missing := slices.DeleteFunc(labels(`ha_resource_wanted{resource="(\w+)"} 1`), func(id string) bool { return slices.Contains(up, id) })
	if slices.Contains(labels(`ha_quorate (\d)`), "1") { // the alerting rules ignore other nodes
		expectCodes(o.T, "service-down", labels(`ha_problem{code="service-down",object="(\w+)".*} 1`), strings.Join(missing, " "))
	}
	if strings.Contains(s.problems, "crash-loop") || strings.Contains(s.problems, "stray-instance") {
		expectCodes(o.T, "ha_service_ready", labels(`ha_service_ready{service="(\w+)"} 1`), "db")
	}
	if strings.Contains(s.problems, "last-node") {
		expectCodes(o.T, "ha_spare_nodes", labels(`ha_spare_nodes (\d+)`), "0")
	}
}

func (o outputs) here(s *situation) {
	for path, want := range map[string]bool{"site/here": strings.HasSuffix(s.site, " here"), "db/here?role=promoted": s.primary} {
		if code := o.request("GET", "/v1/resources/"+path, "").Code; code != cmp.Or(map[bool]int{true: http.StatusOK}[want], http.StatusServiceUnavailable) {
			o.Errorf("%s answers %d", path, code)
		}
	}
}

// noNotes suits a dispatcher that is never restarted.
type noNotes struct{}

func (noNotes) Load() (map[string]*cluster.Notice, error) { return nil, nil }
func (noNotes) Save(map[string]*cluster.Notice) error     { return nil }

// openAlerts runs the dispatcher for longer than any delay. It needs a fake clock.
func openAlerts(t *testing.T, w *world) (codes []string) {
	ctx, cancel := context.WithTimeout(t.Context(), 15*time.Second)
	defer cancel()
	(&alert.Dispatcher{Node: w, Log: slog.New(slog.DiscardHandler), Notes: noNotes{}}).Run(ctx)
	time.Sleep(time.Minute) // for the timers that it leaves
	for _, n := range w.state.Outbox.Open {
		codes = append(codes, n.Code)
	}
	return codes
}

func TestADaemonWithoutStateIsNotCalledEmpty(t *testing.T) {
	w := newWorld(t, "alpha")
	w.state, w.local = &cluster.State{}, event.Local{Node: "alpha", Contact: -1, Disk: event.Disk{Failed: true}}
	r := w.forecaster.Current(t.Context(), false)
	v := health.Of(r.View, w.Warnings()).Verdict(&health.Forecast{Report: &r.Report})
	if v.Code != health.NoState || v.Level != client.LevelFailing || len(v.Others) != 1 || !strings.Contains(v.Others[0].Text, "disk of alpha has failed") {
		t.Errorf("%+v", v)
	}
}

func TestAPlanWithoutFencingNamesWhatItWaitsFor(t *testing.T) {
	w := newWorld(t, "alpha", "beta", "gamma")
	w.extend(`cluster "web" {`, `fencing = false`)
	w.change(func(s *cluster.State) { s.Member("alpha").State = cluster.NodeLost })
	schedule, err := w.Plan(t.Context(), nil)
	if err != nil {
		t.Fatal(err)
	}
	var waiting []string
	for _, m := range ops.NewPlan(w.state, &w.state.Config, schedule).Moves {
		if strings.Contains(m.Reason, "ha fence confirm alpha") && m.Instance != "power" {
			waiting = append(waiting, m.What+"-"+cluster.ConfiguredID(m.Instance))
		}
	}
	expectCodes(t, "ha plan", waiting, "promote-pg start-a start-b start-c")
}

// Without its agent's metadata, the name of a parameter is private in the whole configuration.
func TestMetricsHideWhatAViewerMayNotSee(t *testing.T) {
	w := newWorld(t, "alpha", "beta")
	w.extend(`agent = "ocf:test:pg"`, `params = { pin = "1" }`)
	w.add(`node "beta" { attributes = { pin = "sesame", rack = "r7" } }`)
	w.attribute("beta", "password", "sesame")
	text := serveWorld(t, api.NewHandler(w)).request("GET", "/metrics", "").Body.String()
	if strings.Contains(text, "sesame") || !strings.Contains(text, `value="r7"`) || w.state.Member("beta").Attribute("password") != "sesame" {
		t.Error(regexp.MustCompile(`.*node_attributes.*`).FindAllString(text, -1))
	}
}
