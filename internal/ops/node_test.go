package ops

import (
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
)

func TestAStandbyThatLeavesAServiceDown(t *testing.T) {
	w := newWorld(t, cluster.Format, "")
	w.give(client.Order{Do: "ban", Resource: "dbs", Node: "b", Promoted: true})
	w.refused(client.Order{Do: "standby", Node: "a", IfSafe: true}, cluster.RefusedUnsafe, "no node could run dbs;")
	w.give(client.Order{Do: "standby", Node: "b", IfSafe: true})
	w.refused(client.Order{Do: "standby", Node: "a", IfSafe: true}, cluster.RefusedUnsafe, "web, dbs")
	if r := w.give(client.Order{Do: "standby", Node: "a"}); !slices.Equal(r.Down, []string{"web", "dbs"}) {
		t.Errorf("%+v", r)
	}
}

func TestAnUnhealthyInstanceIsNoReplacement(t *testing.T) {
	w := newWorld(t, cluster.Format, `resource "nginx" { agent = "ocf:test:web" }
clone "site" { resource = "nginx" }`)
	w.result("a", "nginx", "monitor", cluster.CodeOK)
	w.result("b", "nginx", "monitor", cluster.CodeOK)
	w.attribute("b", "#check-nginx", "failed GET / returned 500")
	w.refused(client.Order{Do: "standby", Node: "a", IfSafe: true}, cluster.RefusedUnsafe, "no node could run site;")
	w.refused(client.Order{Do: "ban", Resource: "site", Node: "a"}, cluster.RefusedUnsafe, "no other node can run site")
	w.result("b", "nginx", "stop", cluster.CodeOK) // as in a restart
	w.refused(client.Order{Do: "standby", Node: "a", IfSafe: true}, cluster.RefusedUnsafe, "no node could run site;")
	w.attribute("b", "fail-count-nginx#start_0", "1")
	if c, err := w.try(client.Order{Do: "standby", Node: "a"}); err != nil || !slices.Equal(c.Result.Down, []string{"site"}) || len(c.Result.Retried) > 0 {
		t.Errorf("between two starts: %+v, %v", c, err)
	}
	w.give(client.Order{Do: "online", Node: "a"})
	w.attribute("b", "fail-count-nginx#start_0", "0")
	w.attribute("a", "#check-nginx", "failed GET / returned 500")
	w.refused(client.Order{Do: "standby", Node: "a", IfSafe: true}, cluster.RefusedUnsafe, "site should run, but is down")
}

func TestAnUnhealthyReplicaIsNoSuccessor(t *testing.T) {
	w := newWorld(t, cluster.Format, "")
	w.attribute("b", "#check-db", "failed refused")
	w.refused(client.Order{Do: "ban", Resource: "dbs", Node: "a", Promoted: true}, cluster.RefusedUnsafe, "no other node can run dbs")
}

func TestAReplicaMayLeaveAnUnhealthyPrimaryUnlessItIsTheLast(t *testing.T) {
	w, standby := newWorld(t, cluster.Format, ""), client.Order{Do: "standby", Node: "b", IfSafe: true}
	w.attribute("a", "#check-db", "starting")
	w.refused(standby, cluster.RefusedUnsafe, "db would be left on a, which is unfit")
	w.addThirdNode()
	w.result("c", "db", "monitor", cluster.CodeOK)
	w.give(standby)
}

func TestAnUnhealthyServiceElsewhereAllowsOnlyAPlainStandby(t *testing.T) {
	w := newWorld(t, cluster.Format, "")
	w.attribute("a", "#check-web", "failed GET / returned 500")
	w.refused(client.Order{Do: "standby", Node: "b", IfSafe: true}, cluster.RefusedUnsafe, "web should run, but is down")
	if r := w.give(client.Order{Do: "standby", Node: "b"}); len(r.Down)+len(r.Stranded) > 0 {
		t.Errorf("the standby is blamed for it: %+v", r)
	}
}

func TestASafeStandbyNeedsTheCheckOfTheNextNode(t *testing.T) {
	w, standby := newWorld(t, cluster.Format, ""), client.Order{Do: "standby", Node: "a", IfSafe: true}
	w.unable = []string{"web"}
	w.refused(standby, cluster.RefusedUnsafe, "no node could run web;")
	w.unable = []string{"far"} // it is down anyway
	w.give(standby)
}

func TestOnlineEndsEveryStandbyThatItCan(t *testing.T) {
	w := newWorld(t, cluster.Format, `resource "app" {
  agent = "ocf:test:web"
  op "start" { on_fail = "standby" }
}`)
	w.role = cluster.Operator
	w.attribute("b", "standby", "on")
	if r := w.give(client.Order{Do: "online", Node: "b"}); w.s.Standby("b") || r.Problem != "" {
		t.Errorf("a transient standby is left: %+v", r)
	}
	w.attribute("b", "standby", "off")
	if w.give(client.Order{Do: "standby", Node: "b"}); w.s.Member("b").Attribute("standby") != "" {
		t.Error("a transient attribute overrides the standby")
	}
	w.result("b", "app", "start", 1)
	if r := w.give(client.Order{Do: "online", Node: "b"}); !strings.Contains(r.Problem, "ha resource cleanup --node b") {
		t.Errorf("a standby by a failure is not reported: %+v", r)
	}
}

// No check runs where a service is stopped, so the node's last finding stays after a repair.
func TestACleanupEndsTheDoubtAboutASpareNode(t *testing.T) {
	w, standby := newWorld(t, cluster.Format, ""), client.Order{Do: "standby", Node: "a", IfSafe: true}
	w.attribute("b", "#check-web", "failed GET / returned 500")
	w.attribute("b", "fail-count-web#monitor_10000", "1")
	w.refused(standby, cluster.RefusedUnsafe, "no node could run web;")
	w.give(client.Order{Do: "cleanup", Resource: "web"})
	if r := w.give(standby); len(r.Down) > 0 {
		t.Errorf("%v is taken to be down", r.Down)
	}
}

// A restart of the daemon leaves only the fail count of a start that never passed its checks.
func TestGuardsDoNotCountOnASpareWhoseStartHasFailed(t *testing.T) {
	const clone = `resource "nginx" { agent = "ocf:test:web" }
clone "site" { resource = "nginx" }`
	for service, primitive := range map[string]string{"web": "web", "site": "nginx"} {
		w := newWorld(t, cluster.Format, clone)
		w.result("a", "nginx", "monitor", cluster.CodeOK)
		w.attribute("b", "fail-count-"+primitive+"#start_0", "1")
		ban, standby := client.Order{Do: "ban", Resource: service, Node: "a"}, client.Order{Do: "standby", Node: "a"}
		w.refused(ban, cluster.RefusedUnsafe, "b is unfit: the start of "+primitive+" has failed there")
		c, err := w.try(standby)
		if err != nil || !slices.Equal(c.Result.Down, []string{service}) || !slices.Equal(c.Result.Retried, c.Result.Down) {
			t.Fatalf("%s: %+v, %v", service, c, err)
		}
		w.give(client.Order{Do: "cleanup", Resource: service})
		if r := w.give(standby); len(r.Down)+len(r.Retried) > 0 {
			t.Errorf("%s after a cleanup: %+v", service, r)
		}
	}
}

func TestAFailedSpareDoesNotHideAGoodOne(t *testing.T) {
	for _, failed := range []string{"b", "c"} {
		w := newWorld(t, cluster.Format, "")
		w.addThirdNode()
		w.attribute(failed, "fail-count-web#start_0", "1")
		w.attribute(failed, "#check-web", "failed GET / returned 500")
		if c, err := w.try(client.Order{Do: "standby", Node: "a"}); err != nil || len(c.Result.Down) > 0 {
			t.Errorf("with %s failed: %+v, %v", failed, c, err)
		}
		w.give(client.Order{Do: "ban", Resource: "web", Node: "a"})
	}
}

func TestABanNeedsANodeForEveryMemberOfAGroup(t *testing.T) {
	for _, count := range []string{"1", cluster.Infinity} {
		w := newWorld(t, cluster.Format, `resource "vip" { agent = "ocf:test:web" }
resource "nginx" { agent = "ocf:test:web" }
group "site" { members = ["vip", "nginx"] }`)
		w.result("a", "vip", "monitor", cluster.CodeOK)
		w.result("a", "nginx", "monitor", cluster.CodeOK)
		w.attribute("b", "fail-count-nginx#start_0", count)
		for _, id := range []string{"site", "vip", "nginx"} {
			w.refused(client.Order{Do: "ban", Resource: id, Node: "a"}, cluster.RefusedUnsafe, "no other node can run "+id)
		}
	}
}

func TestOnlyABanOfThePrimaryNeedsASuccessor(t *testing.T) {
	w := newWorld(t, cluster.Format, "")
	w.attribute("b", "master-db", "-INFINITY")
	w.refused(client.Order{Do: "ban", Resource: "dbs", Node: "a"}, cluster.RefusedUnsafe, "no other node can run dbs")
	w.attribute("a", "master-db", "-INFINITY")
	w.give(client.Order{Do: "ban", Resource: "dbs", Node: "b"})
}

func TestGuardsDoNotCountOnASpareWithoutItsGateway(t *testing.T) {
	w := newWorld(t, cluster.Format, `resource "ip" {
  agent  = "ha:ip"
  params = { address = "10.0.0.9" }
}`)
	w.result("a", "ip", "monitor", cluster.CodeOK)
	w.attribute("b", "#no-gateway-ip", "10.0.0.254")
	w.refused(client.Order{Do: "standby", Node: "a", IfSafe: true}, cluster.RefusedUnsafe, "no node could run ip;")
	w.refused(client.Order{Do: "ban", Resource: "ip", Node: "a"}, cluster.RefusedUnsafe, "no other node can run ip")
	w.attribute("a", "#no-gateway-ip", "10.0.0.254") // it is the gateway that has failed
	w.give(client.Order{Do: "standby", Node: "a", IfSafe: true})
}

func TestARepeatedStandbyAnswersForWhatItHasStopped(t *testing.T) {
	w, safe := newWorld(t, cluster.Format, ""), client.Order{Do: "standby", Node: "a", IfSafe: true}
	w.give(safe)
	w.result("a", "web", "stop", cluster.CodeOK)
	w.result("a", "db", "demote", cluster.CodeOK)
	w.refused(safe, cluster.RefusedUnsafe, "no other node has taken over web, dbs yet")

	w.result("b", "db", "promote", cluster.CodeOK)
	w.result("b", "web", "start", 1)
	w.result("b", "web", "stop", cluster.CodeOK)
	if r := w.give(client.Order{Do: "standby", Node: "a"}); !slices.Equal(r.Stranded, []string{"web"}) {
		t.Errorf("after a failed start: %+v", r)
	}

	w.give(client.Order{Do: "stop", Resource: "web"})
	w.give(safe)
	w.give(client.Order{Do: "start", Resource: "web"})
	w.give(client.Order{Do: "cleanup", Resource: "web"})
	w.result("b", "web", "start", cluster.CodeOK)
	w.give(safe)
	w.result("b", "web", "stop", cluster.CodeOK) // it ran there only briefly
	w.refused(safe, cluster.RefusedUnsafe, "web should run, but is down")
	if r := w.give(client.Order{Do: "standby", Node: "a"}); len(r.Stranded) > 0 {
		t.Errorf("a plain standby answers for a service of another node: %+v", r)
	}
}

func TestOnlyAnUnintendedOutagePreventsASafeStandby(t *testing.T) {
	w, safe := newWorld(t, cluster.Format, ""), client.Order{Do: "standby", Node: "b", IfSafe: true}
	w.give(client.Order{Do: "ban", Resource: "web", Node: "b"})
	w.result("a", "web", "start", 1)
	w.result("a", "web", "stop", cluster.CodeOK)
	w.s.Grants = slices.DeleteFunc(w.s.Grants, func(g cluster.Grant) bool { return g.Resource == "web" })
	w.refused(safe, cluster.RefusedUnsafe, "nothing was changed: web should run, but is down")
	w.give(client.Order{Do: "ban", Resource: "web", Node: "a", Force: true})
	w.give(safe)
	w.give(safe)
}

func TestATimeRuleDoesNotPreventASafeStandby(t *testing.T) {
	w := newWorld(t, cluster.Format, `location "night" {
  resource = "web"
  rule     = "date spec hours=0-5"
  score    = "-INFINITY"
}`)
	w.result("a", "web", "stop", cluster.CodeOK)
	w.s.Grants = slices.DeleteFunc(w.s.Grants, func(g cluster.Grant) bool { return g.Resource == "web" })
	safe := client.Order{Do: "standby", Node: "b", IfSafe: true}
	w.give(safe)
	w.now = w.now.Add(12 * time.Hour)
	w.refused(safe, cluster.RefusedUnsafe, "web should run, but is down")
}

func TestGuardsDoNotCountOnASpareWhoseVerifyFails(t *testing.T) {
	w := newWorld(t, cluster.Format, `resource "ip" {
  agent  = "ha:ip"
  params = { claim = "c", verify = "v" }
}`)
	report := func(node string, r cluster.ClaimReport) {
		w.must(w.s.Member(node).SetClaims(map[string]cluster.ClaimReport{"ip": r})...)
	}
	w.result("a", "ip", "monitor", cluster.CodeOK)
	report("a", cluster.ClaimReport{Holds: true, Delivered: true})
	report("b", cluster.ClaimReport{Unverified: "verify exited with 1"})
	safe := client.Order{Do: "standby", Node: "a", IfSafe: true}
	w.refused(safe, cluster.RefusedUnsafe, "may be unable to claim it")
	w.refused(client.Order{Do: "reboot"}, cluster.RefusedUnsafe, "may be unable to claim it")
	report("b", cluster.ClaimReport{})
	w.give(safe)
}
