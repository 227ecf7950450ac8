package cli

import (
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/policy/placement"
)

// guests runs mail and wiki on beta.
func (w *world) guests() {
	for _, id := range []string{"mail", "wiki"} {
		w.add(`resource "` + id + `" {
  agent  = "ha:vm"
  params = { definition = file("/srv/` + id + `.xml") }
}
location "` + id + `-home" {
  resource = "` + id + `"
  node     = "beta"
  score    = 100
}`)
	}
}

func (w *world) applyAll(commands []cluster.Command) {
	for _, c := range commands {
		w.apply(c)
	}
}

func condition(node string, c cluster.ResourceCondition) func(*world) {
	return func(w *world) {
		w.guests()
		w.applyAll(w.state.Member(node).SetConditions(map[string]cluster.ResourceCondition{"mail": c}))
	}
}

// definitions has beta read mail and wiki from their files, and gamma read mail as given.
func definitions(mail cluster.VMDefinition) func(*world) {
	return func(w *world) {
		w.guests()
		w.applyAll(w.state.Member("beta").SetVMDefinitions(map[string]cluster.VMDefinition{"mail": {UUID: "1", Name: "mail"}, "wiki": {UUID: "2", Name: "wiki"}}))
		w.applyAll(w.state.Member("gamma").SetVMDefinitions(map[string]cluster.VMDefinition{"mail": mail}))
	}
}

var guestSituations = []situation{
	{name: "a guest is paused", cause: condition("beta", cluster.ResourceCondition{Paused: true}),
		grade: warning, problems: "guest-paused", alerts: "guest-paused", site: "ok here", primary: true},
	{name: "a guest is frozen in a migration", cause: condition("beta", cluster.ResourceCondition{FrozenSince: time.Unix(1, 0)}),
		grade: outage, problems: "guest-paused service-down", alerts: "guest-paused service-down", site: "ok here", primary: true, unready: true},
	{name: "a guest was paused on its former node", cause: condition("gamma", cluster.ResourceCondition{Paused: true}),
		grade: healthy, site: "ok here", primary: true},
	{name: "a container has an anonymous volume", cause: condition("beta", cluster.ResourceCondition{AnonymousVolumes: "/data in /volumes/1"}),
		grade: warning, problems: "container-volume", alerts: "container-volume", site: "ok here", primary: true},
	{name: "a container has left an anonymous volume on its former node", cause: condition("gamma", cluster.ResourceCondition{AnonymousVolumes: "/data in /volumes/1"}),
		grade: warning, problems: "container-volume", alerts: "container-volume", site: "ok here", primary: true},
	{name: "a guest runs its crash kernel", cause: condition("beta", cluster.ResourceCondition{Fault: "the guest has crashed"}),
		grade: critical, problems: "guest-fault", alerts: "guest-fault", site: "ok here", primary: true},
	{name: "a guest's storage is full", cause: condition("beta", cluster.ResourceCondition{Paused: true, PausedFor: cluster.PausedForSpace}),
		grade: critical, problems: "guest-paused", alerts: "guest-paused", site: "ok here", primary: true},
	{name: "a guest has an external snapshot", cause: func(w *world) {
		definitions(cluster.VMDefinition{UUID: "1", Name: "mail", Images: "/base"})(w)
		w.change(func(s *cluster.State) {
			s.GuestDisks = []cluster.GuestDisks{{UUID: "1", Disks: []cluster.GuestDisk{{Image: "/overlay", Former: []string{"/base"}}}}}
		})
	}, grade: warning, problems: "guest-disks", alerts: "guest-disks", site: "ok here", primary: true},
	{name: "a guest's snapshot is not recorded", cause: func(w *world) {
		definitions(cluster.VMDefinition{UUID: "1", Name: "mail"})(w)
		w.applyAll(w.state.Member("beta").SetConditions(map[string]cluster.ResourceCondition{"mail": {DisksUnrecorded: true}}))
	}, grade: critical, problems: "guest-disks", alerts: "guest-disks", site: "ok here", primary: true, unready: true},
	{name: "libvirt is down", cause: condition("beta", cluster.ResourceCondition{Unwatched: "libvirt is not responding"}),
		grade: warning, problems: "guest-unwatched", alerts: "guest-unwatched", site: "ok here", primary: true},
	{name: "a migration was declined", cause: func(w *world) {
		w.guests()
		w.change(func(s *cluster.State) {
			s.Member("beta").Declined = []cluster.Decline{{Resource: "mail", Target: "gamma", Reason: "no memory", At: time.Now(), Count: 1}}
		})
	}, grade: warning, problems: "migration-declined", alerts: "migration-declined", site: "ok here", primary: true},
	{name: "a guest's files are equal", cause: definitions(cluster.VMDefinition{UUID: "1", Name: "mail"}),
		grade: healthy, site: "ok here", primary: true},
	{name: "a guest's files differ", cause: definitions(cluster.VMDefinition{UUID: "1", Name: "mail", Digest: "other"}),
		grade: warning, problems: "guest-definition", alerts: "guest-definition", site: "ok here", primary: true},
	{name: "libvirt starts a guest at boot", cause: definitions(cluster.VMDefinition{UUID: "1", Name: "mail", Autostart: true}),
		grade: critical, problems: "guest-autostart", alerts: "guest-autostart", site: "ok here", primary: true, unready: true},
	{name: "a guest's file has another's UUID", cause: definitions(cluster.VMDefinition{UUID: "2", Name: "mail", Digest: "other"}),
		grade: critical, problems: "guest-definition guest-duplicate", alerts: "guest-definition guest-duplicate", site: "ok here", primary: true},
}

func TestAGuestStaysWithItsUnrecordedDisks(t *testing.T) {
	w := newWorld(t, "alpha", "beta", "gamma")
	w.guests()
	for _, unrecorded := range []bool{true, false} {
		w.applyAll(w.state.Member("beta").SetConditions(map[string]cluster.ResourceCondition{"mail": {DisksUnrecorded: unrecorded}}))
		banned := map[string]bool{}
		for _, ban := range placement.Status(w.state, time.Now()).StartBans {
			banned[ban.Resource+" "+ban.Node] = true
		}
		if banned["mail gamma"] != unrecorded || banned["mail beta"] || banned["wiki gamma"] {
			t.Errorf("unrecorded is %t, and the bans are %v", unrecorded, banned)
		}
	}
}
