package lab_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// program puts an agent on a host.
func program(t *testing.T, l *lab.Lab, host, name, script string) {
	t.Helper()
	labtest.Output(t, l, host, "sh", "-c", "cat >/usr/sbin/"+name+" <<'EOF'\n#!/bin/sh\n"+script+"\nEOF\nchmod 755 /usr/sbin/"+name)
}

// agentScript is a fence agent with these actions in its metadata.
func agentScript(metadata, actions string) string {
	return `input=$(cat)
action=$(echo "$input" | sed -n 's/^action=//p')
plug=$(echo "$input" | sed -n 's/^plug=//p')
case $action in
metadata) echo '<resource-agent name="test"><parameters><parameter name="plug"><content type="string"/></parameter></parameters><actions>` + metadata + `</actions></resource-agent>'; exit 0;;
` + actions + `
esac
exit 0`
}

// stuckAgent is a resource that does not stop while /run/stuck is there.
const stuckAgent = `#!/bin/sh
case $1 in
meta-data) echo '<resource-agent name="stuck"><version>1.0</version><actions><action name="start" timeout="5"/><action name="stop" timeout="5"/><action name="monitor" timeout="5" interval="10"/></actions></resource-agent>';;
start) touch /run/stuck-runs;;
stop) [ ! -e /run/stuck ] || exit 1; rm -f /run/stuck-runs;;
monitor) [ -e /run/stuck-runs ] || exit 7;;
*) exit 3;;
esac`

// fencings is what ha fence history shows.
func fencings(t *testing.T, l *lab.Lab, host string) (list []cluster.Fencing) {
	t.Helper()
	must(t, json.Unmarshal([]byte(labtest.Output(t, l, host, "ha", "fence", "history", "--json")), &list))
	return list
}

func deviceOf(s *client.Status, id string) client.Device {
	for _, d := range s.Devices {
		if d.ID == id {
			return d
		}
	}
	return client.Device{}
}

func warned(s *client.Status, code, text string) bool {
	return slices.ContainsFunc(s.Warnings, func(w client.Warning) bool { return w.Code == code && strings.Contains(w.Text, text) })
}

// Fencing with more than one power switch, on real hosts: a device that stops
// working is told before it is needed; one that only another node reaches is called
// by that; a device that lists its hosts needs none configured; nodes are unfenced
// before they get what needs it.
func TestFencingInFull(t *testing.T) {
	tier.CI(t)
	l := labtest.Up(t, lab.Spec{Nodes: 3, Links: 1})
	must(t, l.Form(t.Context(), "normal"))

	// The power switch as only host3 reaches it; it lists its hosts.
	program(t, l, "host3", "fence_far", agentScript(
		`<action name="off"/><action name="reboot"/><action name="list"/><action name="monitor"/>`,
		`list) echo 1,host1; echo 2,host2; echo 3,host3;;
monitor) [ ! -e /run/lab-broken ] || { echo "login refused" >&2; exit 3; };;
*) case $plug in host[0-9]) ;; *) plug=host$plug;; esac; printf 'action=%s\nplug=%s\n' $action $plug | fence_lab;;`))
	for _, host := range l.Nodes() {
		// "on" registers the node; it works once people allow it.
		program(t, l, host, "fence_disk", agentScript(
			`<action name="on" automatic="1" on_target="1"/><action name="off"/><action name="monitor"/>`,
			`on) [ "$plug" = "$(hostname)" ] || { echo "not on the target" >&2; exit 1; }
[ -e /usr/allowed ] || { echo "no reservation" >&2; exit 1; }
touch /run/registered;;`))
	}
	far := `
fence_device "far" {
  agent = "fence_far"
  op "monitor" { interval = "1s" }
}
`
	service := lab.ServiceConfig(lab.ProcessServer)
	must(t, l.Apply(t.Context(), clusterBlock(l, "")+far+service))
	awaitWhole(t, l)

	s := await(t, l, "the device is watched and has listed its hosts", func(s *client.Status) bool {
		d := deviceOf(s, "far")
		return d.State == "works" && len(d.Fences) == 3 && slices.Equal(d.Watched, []string{"host3"})
	})
	if d := deviceOf(s, "far"); d.Check != "dynamic-list" || d.By != "host3" && s.Leader != "host3" {
		t.Errorf("device %+v", d)
	}

	// Only host3 can call it.
	victim := "host2"
	if s.Leader == "host2" {
		victim = "host1"
	}
	before := boots(t, l)[victim]
	must(t, l.Crash(victim))
	labtest.Eventually(t, patience, victim+" is fenced and boots", func() bool { return boots(t, l)[victim] > before })
	s = awaitWhole(t, l)
	last := fencings(t, l, s.Leader)
	if f := last[len(last)-1]; f.Target.Node != victim || f.Result != cluster.FencingOK || f.Device != "far" || s.Leader != "host3" && f.Caller != "host3" {
		t.Errorf("the last fencing is %+v, want one of %s called by host3", f, victim)
	}

	// It stops working while nobody needs it.
	labtest.Output(t, l, "host3", "touch", "/run/lab-broken")
	await(t, l, "the status tells that the device does not work", func(s *client.Status) bool {
		return deviceOf(s, "far").State == "fails" && warned(s, "fence-device", "login")
	})
	if events := labtest.Output(t, l, "host1", "ha", "events"); !strings.Contains(events, "fence device far does not work") {
		t.Errorf("no event tells of the device:\n%s", events)
	}
	labtest.Output(t, l, "host3", "rm", "/run/lab-broken")
	labtest.Output(t, l, "host1", "ha", "resource", "cleanup", "far")
	await(t, l, "the device works again", func(s *client.Status) bool {
		return deviceOf(s, "far").State == "works" && !warned(s, "fence-device", "")
	})

	// A node that cannot stop a resource is fenced, and the resource goes on elsewhere.
	for _, host := range l.Nodes() {
		labtest.Output(t, l, host, "sh", "-c", "mkdir -p /usr/lib/ocf/resource.d/test && cat >/usr/lib/ocf/resource.d/test/stuck <<'EOF'\n"+stuckAgent+"\nEOF\nchmod 755 /usr/lib/ocf/resource.d/test/stuck")
	}
	stuck := "\nresource \"stuck\" {\n  agent = \"ocf:test:stuck\"\n}\n"
	must(t, l.Apply(t.Context(), clusterBlock(l, "")+far+service+stuck))
	s = await(t, l, "it runs", func(s *client.Status) bool { return lab.PlaceOf(s, "stuck") != "" })
	victim = lab.PlaceOf(s, "stuck")
	before = boots(t, l)[victim]
	labtest.Output(t, l, victim, "touch", "/run/stuck")
	labtest.Output(t, l, s.Leader, "ha", "node", "standby", victim)
	labtest.Eventually(t, patience, victim+" is fenced, since the stop failed", func() bool { return boots(t, l)[victim] > before })
	s = await(t, l, "it runs elsewhere", func(s *client.Status) bool {
		node := lab.PlaceOf(s, "stuck")
		return node != "" && node != victim
	})
	labtest.Output(t, l, s.Leader, "ha", "node", "online", victim)
	awaitWhole(t, l)

	// What needs unfencing waits for it.
	disk := fmt.Sprintf("\nfence_device \"disk\" {\n  agent = \"fence_disk\"\n  hosts = [%q, %q, %q]\n}\n", "host1", "host2", "host3")
	must(t, l.Apply(t.Context(), clusterBlock(l, "")+far+disk+service))
	await(t, l, "the status tells whose unfencing failed", func(s *client.Status) bool {
		return lab.ServedBy(s) == "" && deviceOf(s, "disk").Unfences && warned(s, "unfencing", "no reservation")
	})
	if found := servers(t, l); len(found) != 0 {
		t.Errorf("the service runs on %v, which is not unfenced", found)
	}
	for _, host := range l.Nodes() {
		labtest.Output(t, l, host, "touch", "/usr/allowed")
	}
	s = awaitWhole(t, l)
	node := lab.ServedBy(s)
	labtest.Output(t, l, node, "test", "-e", "/run/registered")
	history := fencings(t, l, node)
	for _, result := range []cluster.FencingResult{cluster.FencingFailed, cluster.FencingOK} {
		if !slices.ContainsFunc(history, func(f cluster.Fencing) bool {
			return f.Action == cluster.FenceOn && (f.Target.Node == node || result == cluster.FencingFailed) && f.Result == result
		}) {
			t.Errorf("no unfencing of %s that is %s: %+v", node, result, history)
		}
	}
	// One that was fenced is unfenced anew when it has joined.
	must(t, l.Crash(node))
	awaitElsewhere(t, l, node)
	awaitWhole(t, l)
	moveTo(t, l, node)
	labtest.Output(t, l, node, "test", "-e", "/run/registered")
	if out := labtest.Output(t, l, "host1", "ha", "fence", "devices"); !strings.Contains(out, "unfenced when they join") || !strings.Contains(out, "dynamic-list") {
		t.Errorf("ha fence devices says\n%s", out)
	}
}

// A device with a wrong plug passes its monitor. Its failure stays in view after the node is back.
func TestAFailedFencingIsRemembered(t *testing.T) {
	tier.CI(t)
	device := func(prefix string) string {
		return fmt.Sprintf("\nfence_device \"power\" {\n agent = \"fence_lab\"\n hosts = { host1 = \"%[1]s1\", host2 = \"%[1]s2\", host3 = \"%[1]s3\" }\n}\n", prefix)
	}
	l := formWith(t, 3, "", device("nosuch"))
	fail := func() (node string) {
		node = lab.ServedBy(awaitWhole(t, l))
		must(t, l.Crash(node))
		await(t, l, "the device fails", func(s *client.Status) bool { return deviceOf(s, "power").State == "fails" })
		labtest.Output(t, l, otherThan(l, node), "ha", "fence", "confirm", node, "--yes")
		must(t, l.Start(node))
		awaitWhole(t, l)
		return node
	}
	expect := func(node string, doubted bool) {
		t.Helper()
		await(t, l, fmt.Sprint("the device is doubted: ", doubted), func(s *client.Status) bool {
			return (deviceOf(s, "power").State == "doubtful") == doubted && warned(s, "last-fencing-failed", node) == doubted
		})
		labtest.Eventually(t, patience, "ha ready agrees", func() bool {
			stdout, _, err := l.Output(t.Context(), node, "ha", "ready")
			return (err != nil) == doubted && strings.Contains(stdout, "tolerates the failure of any one node") != doubted
		})
	}
	node := fail()
	labtest.Output(t, l, node, "ha", "resource", "move", lab.ServiceGroup, node)
	must(t, l.Apply(t.Context(), clusterBlock(l, "")+device("nosuch")+lab.ServiceConfig(lab.ProcessServer)+`resource "idle" { agent = "ocf:heartbeat:Dummy" }`))
	expect(node, true)
	labtest.Output(t, l, node, "ha", "resource", "cleanup", "power")
	expect(node, false)

	node = fail()
	await(t, l, "the warning is back", func(s *client.Status) bool { return warned(s, "last-fencing-failed", node) })
	must(t, l.Apply(t.Context(), clusterBlock(l, "")+device("host")+lab.ServiceConfig(lab.ProcessServer)))
	expect(node, false)
}

// In a pair, the fencing is committed only afterwards.
func TestAPairRemembersTheLevelThatFailed(t *testing.T) {
	tier.CI(t)
	config := ""
	for level, plug := range []string{"nosuch", "host"} {
		config += fmt.Sprintf("\nfence_device %q {\n agent = \"fence_lab\"\n hosts = { host1 = \"%[1]s1\", host2 = \"%[1]s2\" }\n}\n", plug)
		for _, node := range []string{"host1", "host2"} {
			config += fmt.Sprintf("fencing_level %q {\n level = %d\n devices = [%q]\n}\n", node, level+1, plug)
		}
	}
	l := formWith(t, 2, "", config)
	must(t, l.Crash(lab.ServedBy(awaitWhole(t, l))))
	await(t, l, "only the first device is in doubt", func(s *client.Status) bool {
		return s.Quorate && deviceOf(s, "nosuch").State == "doubtful" && deviceOf(s, "host").State == "works"
	})
}
