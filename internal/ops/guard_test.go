package ops

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"linuxha/client"
	"linuxha/internal/cluster"
)

var (
	safeStandby = client.Order{Do: "standby", Node: "a", IfSafe: true}
	banSite     = client.Order{Do: "ban", Resource: "site", Node: "a"}
	restartSite = client.Order{Do: "restart", Resource: "site"}
	banAddress  = client.Order{Do: "ban", Resource: "front", Node: "a"}
)

// frontEnd returns a world in which a clone of nginx and its virtual IP run on a. b has at most a VRRP speaker.
func frontEnd(t *testing.T, meta string, vrrp bool, params ...string) *world {
	if vrrp {
		params = append(params, `takeover = "vrrp"`)
	}
	w := newWorld(t, cluster.Format, fmt.Sprintf(`resource "nginx" { agent = "ocf:test:web" }
clone "site" {
  resource = "nginx"
  meta     = { stateless = true, %s }
}
resource "front" {
  agent  = "ha:ip"
  params = { address = "10.0.0.9", serves = "site", %s }
}`, meta, strings.Join(params, ", ")))
	w.result("a", "nginx", "monitor", cluster.CodeOK)
	w.result("a", "front", "monitor", cluster.CodeOK)
	if vrrp {
		w.result("b", "front", "monitor", cluster.CodeOK)
	}
	return w
}

func TestAnInstanceThatHasYetToStartIsNoReplacement(t *testing.T) {
	const last, unserved = "nginx works only on a, and is not ready on b", "front would move to b, which is not ready to serve site"
	for _, c := range []struct {
		order client.Order
		vrrp  bool
		want  string
	}{
		{safeStandby, false, last},
		{safeStandby, true, last},
		{banSite, false, last},
		{restartSite, false, last},
		{client.Order{Do: "move", Resource: "front"}, false, unserved},
		{banAddress, false, unserved},
		{banAddress, true, unserved},
	} {
		w := frontEnd(t, "", c.vrrp)
		w.refused(c.order, cluster.RefusedUnsafe, c.want)
		w.s.Member("b").Unsure = []string{"nginx"} // after a cleanup, until its probe answers
		w.refused(c.order, cluster.RefusedUnsafe, c.want)
		w.s.Member("b").Unsure = nil
		w.result("b", "nginx", "start", cluster.CodeOK)
		w.give(c.order)
	}
	if gap := frontEnd(t, "", false).give(client.Order{Do: "standby", Node: "a"}).Gap; gap != last {
		t.Errorf("a plain standby warns of %q", gap)
	}
}

func TestAPlannedStopLeavesNoDataBehind(t *testing.T) {
	w := newWorld(t, cluster.Format, `resource "ldap" {
  agent = "systemd:slapd"
  meta  = { data = "/var/lib/ldap" }
}`)
	w.result("a", "ldap", "monitor", cluster.CodeOK)
	w.attribute("a", "#private-#storage-ldap", `{"unshared":["/var/lib/ldap"]}`)
	const text = "the data of ldap in /var/lib/ldap is only on a"
	w.refused(safeStandby, cluster.RefusedConflict, text)
	w.refused(client.Order{Do: "move", Resource: "ldap", Node: "b"}, cluster.RefusedConflict, text)
	w.give(client.Order{Do: "move", Resource: "ldap", Node: "b", Force: true})
}

func TestACloneWithoutAnAddressKeepsAnInstance(t *testing.T) {
	w := newWorld(t, cluster.Format, `resource "nginx" { agent = "ocf:test:web" }
clone "site" { resource = "nginx" }`)
	w.result("a", "nginx", "monitor", cluster.CodeOK)
	w.refused(safeStandby, cluster.RefusedUnsafe, "nginx works only on a, and is not ready on b")
	w.result("b", "nginx", "start", cluster.CodeOK)
	w.give(safeStandby)
}

func TestAnInstanceThatIsAboutToStopIsNoReplacement(t *testing.T) {
	w := frontEnd(t, "", false)
	w.addThirdNode()
	w.result("b", "nginx", "start", cluster.CodeOK)
	w.attribute("b", "fail-count-nginx#monitor_10000", cluster.Infinity)
	w.refused(safeStandby, cluster.RefusedUnsafe, "nginx works only on a, and is not ready on b, c")
	w.refused(restartSite, cluster.RefusedUnsafe, "nginx works only on a")
	w.refused(banSite, cluster.RefusedUnsafe, "nginx works only on a, and is not ready on b, c")
}

func TestAVRRPAddressStaysWithItsOnlyServer(t *testing.T) {
	w := frontEnd(t, "", true)
	w.give(client.Order{Do: "ban", Resource: "site", Node: "b"})
	w.refused(banAddress, cluster.RefusedUnsafe, "which is not ready to serve site")
}

func TestOrdersThatNeedNoSecondInstance(t *testing.T) {
	for _, vrrp := range []bool{false, true} {
		frontEnd(t, "clone_max = 1", vrrp).give(safeStandby) // its one instance has to move
		frontEnd(t, "clone_max = 1", vrrp).give(banSite)
		frontEnd(t, "clone_max = 1", vrrp).give(restartSite)
		frontEnd(t, "", vrrp).give(client.Order{Do: "ban", Resource: "site", Node: "a", Force: true})
		frontEnd(t, "", vrrp).give(client.Order{Do: "ban", Resource: "web", Node: "a"})
		frontEnd(t, "", vrrp).give(client.Order{Do: "restart", Resource: "web"})
	}
}

func TestAnInstanceWithoutTheAddressIsNoReplacement(t *testing.T) {
	for _, vrrp := range []bool{false, true} {
		w := frontEnd(t, "", vrrp)
		w.result("b", "nginx", "start", cluster.CodeOK)
		if vrrp {
			w.result("b", "front", "stop", cluster.CodeOK)
			w.refused(banSite, cluster.RefusedUnsafe, "front would move to b")
			w.refused(restartSite, cluster.RefusedUnsafe, "front would move to b")
		}
		w.give(client.Order{Do: "ban", Resource: "front", Node: "b"})
		w.refused(banSite, cluster.RefusedUnsafe, "no other node can hold front")
		w.give(restartSite)
	}
}

func TestAnAddressGoesToAReadyInstanceWithoutWaitingForOthers(t *testing.T) {
	for _, meta := range []string{"", "clone_max = 2"} {
		w := frontEnd(t, meta, false)
		w.addThirdNode()
		w.result("c", "nginx", "start", cluster.CodeOK)
		w.give(safeStandby)
		for _, stopped := range []string{"front", "nginx"} {
			w.result("a", stopped, "stop", cluster.CodeOK)
			env := w.env()
			plan, err := env.Schedule(w.s)
			if err != nil {
				t.Fatal(err)
			}
			i := slices.IndexFunc(plan.Actions, func(a cluster.Action) bool { return a.Kind == cluster.ActionStart && a.Resource == "front" })
			if i < 0 || plan.Actions[i].Node != "c" || awaitsStartOf(plan, i+1, "nginx") {
				t.Errorf("%q: after the stop of %s, front does not start on c at once", meta, stopped)
			}
		}
	}
}

func awaitsStartOf(plan *cluster.Plan, action int, id string) bool {
	a := plan.Actions[action-1]
	return a.Kind == cluster.ActionStart && a.Resource == id ||
		slices.ContainsFunc(a.After, func(first int) bool { return awaitsStartOf(plan, first, id) })
}

func TestARestartWaitsForTheOnlyOtherHolder(t *testing.T) {
	w := frontEnd(t, "", false)
	w.addThirdNode()
	w.result("c", "nginx", "start", cluster.CodeOK)
	w.give(client.Order{Do: "ban", Resource: "front", Node: "c"})
	w.refused(restartSite, cluster.RefusedUnsafe, "no other node can hold front")
	w.result("b", "nginx", "start", cluster.CodeOK)
	w.give(restartSite)
}

func TestAnInstanceThatTheBalancerSkipsIsNoReplacement(t *testing.T) {
	w := frontEnd(t, "", true, `balance = "80"`)
	w.must(w.s.Member("b").SetBackends(map[string]cluster.Backend{"front": {State: cluster.BackendBroken}})...)
	w.refused(banAddress, cluster.RefusedUnsafe, "front would move to b")
	w.result("b", "nginx", "start", cluster.CodeOK)
	w.refused(banSite, cluster.RefusedUnsafe, "reaches no other instance")
	w.must(w.s.Member("b").SetBackends(nil)...)
	w.give(banSite)
}
