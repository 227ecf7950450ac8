package autonomy

import (
	"slices"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/core/event"
	"linuxha/internal/scheduler"
)

const site = `
resource "php" { agent = "systemd:php" }
resource "nginx" {
  agent = "systemd:nginx"
  op "monitor" {
    interval = "5s"
    on_fail  = "ignore"
  }
}
resource "db" { agent = "systemd:db" }
group "stack" { members = ["php", "nginx"] }
clone "web" {
  resource = "stack"
  meta     = { stateless = true }
}
resource "vip" {
  agent  = "ha:ip"
  params = { address = "10.0.0.9/24", takeover = "vrrp", serves = "web" }
}
`

// keeperOf returns the keeper of alpha, with the scheduler's answer.
func keeperOf(t *testing.T, text string) *Keeper {
	t.Helper()
	doc, err := config.Read(config.Source{Name: "site.hcl", Text: []byte(text)})
	if err != nil {
		t.Fatal(err)
	}
	state := (&cluster.State{Format: cluster.Format, Members: []cluster.Member{{Name: "alpha"}, {Name: "beta"}}}).WithConfig(*doc.Config)
	k, now := &Keeper{}, event.Time{Wall: time.Unix(1e9, 0)}
	q := k.Ask(now, state, cluster.Incarnation{Node: "alpha"}, 7)
	plan, err := scheduler.Schedule(q.Config, q.Status, q.Now, scheduler.Options{})
	if !k.Answered(now, event.Scheduled{ID: q.ID, Plan: plan, Err: err}, cluster.Incarnation{Node: "alpha"}) || k.Ask(now, state, cluster.Incarnation{Node: "alpha"}, 8) != nil {
		t.Fatal("the answer was not taken")
	}
	return k
}

func next(k *Keeper, now time.Duration, instances map[string]Instance) (ops []string) {
	for _, op := range k.Next(now, func(name string) Instance { return instances[name] }) {
		ops = append(ops, op.Action+" "+op.Name)
	}
	return ops
}

var (
	stopped = Instance{Known: true}
	running = Instance{Known: true, Active: true, Monitored: true}
	failed  = Instance{Active: true, Failed: "monitor"}
)

func TestNext(t *testing.T) {
	const standby = `node "alpha" { standby = true }`
	for _, c := range []struct {
		name, more      string
		php, nginx, vip Instance
		want            []string
	}{
		{name: "probes come first", want: []string{"monitor vip", "monitor nginx", "monitor php"}},
		{"a group starts in order", "", stopped, stopped, stopped, []string{"start vip", "start php"}},
		{"its next member follows", "", running, stopped, running, []string{"start nginx"}},
		{"all is well", "", running, running, running, nil},
		{"a monitor is missing", "", Instance{Known: true, Active: true}, running, running, []string{"monitor php"}},
		{"a failure", "", failed, running, running, []string{"stop php"}},
		{"a failure that is to be ignored", "", running, failed, running, nil},
		{"old parameters", "", running, running, Instance{Known: true, Active: true, Monitored: true, Digest: "old"}, []string{"stop vip"}},
		{"the speaker stops first", standby, running, running, running, []string{"stop vip"}},
		{"the others wait for it", standby, running, running, Instance{Busy: true}, nil},
		{"a group stops in reverse", standby, running, running, stopped, []string{"stop nginx"}},
		{"maintenance overrides standby", `node "alpha" {` + "\nstandby = true\nmaintenance = true\n}", failed, running, running, nil},
	} {
		got := next(keeperOf(t, site+c.more), time.Hour, map[string]Instance{"php": c.php, "nginx": c.nginx, "vip": c.vip})
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", c.name, got, c.want)
		}
	}
}

func TestBackoff(t *testing.T) {
	k, down := keeperOf(t, site), map[string]Instance{"php": stopped, "nginx": running, "vip": running}
	now := time.Hour
	pause := func() time.Duration {
		if next(k, now, down) == nil || next(k, now, down) != nil {
			t.Fatalf("at %v there is not exactly one start", now)
		}
		return k.Deadline() - now
	}
	for _, want := range []time.Duration{1, 2, 4, 8, 15, 15} {
		if got := pause(); got != want*time.Second {
			t.Fatalf("the pause is %v, want %d s", got, want)
		}
		now = k.Deadline()
	}
	if now += 2 * stableAfter; pause() != firstBackoff {
		t.Error("the backoff outlasts a stable run")
	}
}
