package compose

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// The tests with Docker are in internal/testbed/shop and internal/testbed/faults.

// scene is a project of a database, a migration, an application and a worker without a restart policy.
type scene struct {
	*supervision
	t          *testing.T
	now        time.Time
	containers map[string]*container
	latest     []failures
}

func newScene(t *testing.T) *scene {
	rules := map[string]rule{
		"db":      {},
		"migrate": {Awaited: true, MayFinish: true, RunsOnce: true, After: []string{"db"}},
		"app":     {After: []string{"db", "migrate"}},
		"worker":  {MayFinish: true},
	}
	s := &scene{supervision: newSupervision(memory{Rules: rules}), t: t, now: time.Unix(1e9, 0), containers: map[string]*container{}}
	for name := range rules {
		s.containers[name] = &container{ID: name, Name: name}
		s.containers[name].Config.Labels = map[string]string{serviceLabel: name, oneOffLabel: "False"}
		s.start(name)
	}
	s.exit("migrate", 0)
	s.expect(0, "")
	return s
}

func (s *scene) event(name, action, signal string) {
	x := engineEvent{Action: action}
	x.Actor.ID, x.Actor.Attributes = name, map[string]string{"signal": signal}
	s.note(x, s.now)
}

func (s *scene) start(name string) {
	state := &s.containers[name].State
	state.Status, state.Running, state.StartedAt = "running", true, s.now
	s.event(name, "start", "")
}

func (s *scene) exit(name string, code int) {
	state := &s.containers[name].State
	state.Status, state.Running, state.ExitCode = "exited", false, code
	s.event(name, "die", "")
}

// expect lets time pass, and requires the repairs of the next round.
func (s *scene) expect(after time.Duration, want string) {
	s.t.Helper()
	s.now = s.now.Add(after)
	var containers []container
	for _, c := range s.containers {
		containers = append(containers, *c)
	}
	p := s.decide(s.assess(containers), false, s.now)
	var got []string
	for _, c := range p.start {
		got = append(got, "start "+c.Name)
	}
	for _, c := range p.restart {
		got = append(got, "restart "+c.Name)
	}
	if p.up {
		got = append(got, "up")
	}
	if s.latest = append(s.latest, p.failed...); strings.Join(got, ", ") != want {
		s.t.Fatalf("got %q, want %q", got, want)
	}
}

func (s *scene) isLastExhausted() bool { return s.isExhausted(s.latest[len(s.latest)-1]) }

// crash lets a container exit, and be restarted.
func (s *scene) crash(name string) {
	s.t.Helper()
	s.exit(name, 1)
	if s.failures[name] == nil {
		s.expect(0, "start "+name)
	} else {
		s.expect(0, "")
		s.expect(time.Second, "start "+name)
	}
	s.start(name)
	s.expect(0, "")
}

func TestTheThirdFailureInARowExhaustsAContainer(t *testing.T) {
	s := newScene(t)
	s.crash("app")
	s.crash("app")
	s.expect(calm, "")
	for count := 1; count <= 3; count++ {
		if s.crash("app"); s.isLastExhausted() != (count == 3) {
			t.Errorf("after failure %d: %+v", count, s.latest)
		}
	}
}

func TestAContainerMayFailWhileAnotherComesBack(t *testing.T) {
	s := newScene(t)
	s.crash("db")
	for range 4 {
		s.crash("app")
	}
	if s.isLastExhausted() {
		t.Error("the application is exhausted within seconds of its database's restart")
	}
	s.expect(settling, "")
	if s.crash("app"); !s.isLastExhausted() {
		t.Error("it never is")
	}
}

func TestACommandGetsItsGrace(t *testing.T) {
	s := newScene(t)
	s.event("worker", "kill", "15")
	s.exit("worker", 0) // That is not the end of a job.
	s.expect(grace-time.Second, "")
	s.expect(time.Second, "start worker")
	s.start("worker")

	s.event("app", "kill", "1")
	s.event("app", "kill", killSignal)
	s.exit("app", 137)
	s.expect(0, "start app")
}

func TestAFinishedJobIsNoFailureEvenAfterAPrune(t *testing.T) {
	s := newScene(t)
	s.exit("worker", 0)
	s.expect(time.Minute, "")
	delete(s.containers, "worker")
	delete(s.containers, "migrate")
	s.Rules["only-in-the-file"] = rule{}
	s.expect(time.Minute, "")
	delete(s.containers, "app")
	s.expect(time.Minute, "up")
}

func TestNothingStartsDuringALongMigration(t *testing.T) {
	s := newScene(t)
	s.containers["app"].State.Status, s.containers["app"].State.Running = "created", false
	s.event("app", "create", "")
	s.start("migrate")
	for range 600 {
		s.expect(time.Second, "")
	}
	s.exit("migrate", 0)
	s.expect(time.Second, "")
	s.expect(grace, "up")
}

func TestOnlyAContainerThatWasHealthyIsRestarted(t *testing.T) {
	s := newScene(t)
	s.containers["db"].State.Health.Status, s.containers["app"].State.Health.Status = "unhealthy", "unhealthy"
	s.expect(time.Second, "restart db")
	s.start("db")
	for range 60 {
		s.expect(time.Second, "")
	}
	if !s.isLastExhausted() {
		t.Errorf("a database that stays unhealthy must count as failing: %+v", s.latest)
	}
}

func TestEverythingStartsWhenTheEngineIsBack(t *testing.T) {
	s := newScene(t)
	s.event("db", "kill", "15")
	for _, name := range []string{"db", "app", "worker"} {
		s.exit(name, 0)
	}
	s.noteEngineReturn([]string{"db", "app", "worker"}, s.now)
	s.expect(0, "start app, start db, start worker")
}

func TestStopOrder(t *testing.T) {
	var containers []container
	for _, pair := range [][2]string{
		{"db", ""}, {"job", "db:service_healthy:false"}, {"app", "job:service_completed_successfully:false,cache:service_started:false"},
		{"proxy", "app"}, {"a", "b"}, {"b", "a"},
	} {
		c := container{Name: pair[0]}
		c.State.Running, c.Config.Labels = c.Name != "job", map[string]string{serviceLabel: pair[0], dependsLabel: pair[1]}
		containers = append(containers, c)
	}
	var got string
	for _, wave := range stopOrder(containers, isRunning) {
		for _, c := range wave {
			got += c.Name + " "
		}
		got += "| "
	}
	if got != "proxy | app | db | a b | " {
		t.Errorf("got %s", got)
	}
}

func TestDefinition(t *testing.T) {
	d, err := parseDefinition([]byte(`{"services": {
		"db": {"restart": "always", "environment": {"PASSWORD": "se$$cret", "UNSET": null}},
		"web": {"ports": [{}], "depends_on": {"job": {"condition": "service_completed_successfully"}}},
		"job": {"restart": "on-failure:3"},
		"kept": {"deploy": {"restart_policy": {"condition": "any"}}},
		"off": {"deploy": {"replicas": 0}}}}`), false)
	if err != nil {
		t.Fatal(err)
	}
	const want = "map[db:{false false false []} job:{true true false []} kept:{false false false []} web:{false false false [job]}]"
	if got := fmt.Sprint(d.rules()); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	if got := d.Services["job"].policy(); got != (restartPolicy{"on-failure", 3}) {
		t.Errorf("got %v", got)
	}
	if got := newProject("shop").hider(d.environment()).Replace("cannot use se$cret"); strings.Contains(got, "cret") {
		t.Errorf("got %q", got)
	}
}

func TestAJobThatIsSeenDuringItsRemovalStaysFinished(t *testing.T) {
	s := newScene(t)
	s.containers["migrate"].State.Status = "removing"
	s.expect(0, "")
	delete(s.containers, "migrate")
	s.event("migrate", "destroy", "")
	s.expect(2*grace, "")
}

func TestAMigrationThatFailsInAnUpdateIsNotRepeated(t *testing.T) {
	s := newScene(t)
	s.start("migrate")
	s.ByHand["migrate"] = true
	s.exit("migrate", 1)
	for range 2 * mostFailures {
		s.expect(sickPause, "")
	}
	if s.failing(s.now) == "" || s.isLastExhausted() {
		t.Errorf("the failure must be reported, and move nothing: %+v", s.latest)
	}
	s.start("migrate")
	s.exit("migrate", 0)
	s.expect(0, "")
	if why := s.failing(s.now); why != "" {
		t.Errorf("it has succeeded, and still counts as failing: %s", why)
	}
}

func TestAFailedJobThatNothingAwaitsIsOnlyReported(t *testing.T) {
	s := newScene(t)
	s.Rules["worker"] = rule{MayFinish: true, RunsOnce: true}
	s.exit("worker", 137)
	s.expect(0, "start worker") // It was killed.
	s.start("worker")
	s.latest = nil
	s.exit("worker", 1)
	s.expect(0, "")
	s.expect(calm, "")
	members := s.assess([]container{*s.containers["worker"]})
	if got := abandonedJob(members); s.latest != nil || got != "the container worker has exited with 1" {
		t.Errorf("it reports %q, and counts %v", got, s.latest)
	}
}
