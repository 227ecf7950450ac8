package cli

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/core/event"
	"linuxha/internal/view/health"
	"linuxha/internal/view/status"
)

// risks are further situations, in which only the spares of a service differ.
var risks = []situation{
	{name: "site may run only on alpha", cause: func(w *world) { w.add(keepOff("site", "beta") + keepOff("site", "gamma")) }},
	{name: "site has one node left, which is in standby", cause: func(w *world) {
		w.add(keepOff("site", "beta") + `node "gamma" { standby = true }`)
	}},
	{name: "site needs db, which has no replica", cause: func(w *world) {
		w.attribute("beta", "master-pg", "-INFINITY")
		w.attribute("gamma", "master-pg", "-INFINITY")
		w.add("colocation \"site-with-db\" {\nresource = \"site\"\nwith = \"db\"\nwith_role = \"promoted\"\nscore = infinity\n}")
	}},
	{name: "a database without fencing has lost a replica's host", cause: func(w *world) {
		*w = *unfencedWorld(w.t, "sealing", "")
		w.silence("gamma", cluster.NodeLost, "silence")
	}},
	{name: "the member that names a group is stopped", cause: func(w *world) {
		w.add(`resource "data" { agent = "systemd:data" }
			resource "app" {
			  agent = "systemd:app"
			  meta  = { target_role = "Stopped" }
			}
			group "app-group" { members = ["data", "app"] }`)
	}},
	{name: "synchronous_min needs both replicas", cause: func(w *world) { w.database("synchronous = 2\nsynchronous_min = 2", "beta", "gamma") }},
}

func keepOff(resource, node string) string {
	return fmt.Sprintf("location \"%s-off-%s\" {\nresource = %[1]q\nnode = %[2]q\nscore = -infinity\n}\n", resource, node)
}

// The file shows what the status says first in each situation, and the next step for each service.
func TestHeadlines(t *testing.T) {
	clock := regexp.MustCompile(`\d\d:\d\d:\d\d \w+|within \d+\w*`)
	var text strings.Builder
	for _, s := range slices.Concat(situations, tiebreakerSituations, guestSituations, storageSituations, volumeSituations, unitSituations, risks) {
		w := s.build(t)
		now := health.Of(w.View(), w.Warnings()).Status()
		fmt.Fprintf(&text, "== %s\n%s\n", s.name, now.Headline)
		for _, x := range now.NamedServices {
			if x.Remedy != "" {
				fmt.Fprintf(&text, "  %s: %s\n", x.Name, x.Remedy)
			}
			if x.State == client.StateDown && now.Level == client.LevelOK {
				t.Errorf("%s: %s is down, and the cluster is healthy", s.name, x.Name)
			}
		}
		text.WriteString("\n")
	}
	golden(t, "headlines.txt", clock.ReplaceAllString(text.String(), "TIME"))
}

func TestRemarks(t *testing.T) {
	codes := func(w *world) (all []string) {
		for _, remark := range health.Of(w.View(), nil).Remarks() {
			all = append(all, remark.Code)
		}
		return all
	}
	w := newWorld(t, "alpha", "beta", "gamma")
	w.database("", "beta", "gamma")
	expectCodes(t, "with a disabled alert", codes(w), "no-archive no-recipient")
	w.local.Replicas[0].Report.Archive = &replication.Archive{}
	w.add(`alert "script" { path = "/bin/true" }`)
	expectCodes(t, "with an archive and a script", codes(w), "")
}

func TestTheAddressOfAStoppedSiteIsNoProblem(t *testing.T) {
	w := newWorld(t, "alpha", "beta")
	w.text = ""
	w.add(strings.Replace(siteConfig, "stateless = true", `stateless = true, target_role = "Stopped"`, 1))
	s := health.Of(status.Of(w.state, &w.local, time.Now().Add(time.Minute)), nil).Status()
	if s.Headline != "front is stopped, as requested." || health.Critical(s.Problems) {
		t.Errorf("%s %+v", s.Headline, s.Problems)
	}
}

// statusOfWebPair returns the status of a pair of web servers after a change.
func statusOfWebPair(t *testing.T, cause func(*world)) (*world, *client.Status, client.NamedService) {
	w := newWorld(t, "alpha", "beta")
	w.webSite()
	cause(w)
	s := health.Of(w.View(), w.Warnings()).Status()
	i := slices.IndexFunc(s.NamedServices, func(x client.NamedService) bool { return x.Name == "nginx" })
	return w, s, s.NamedServices[i]
}

func TestAPairHasOneRunbookForADeadHost(t *testing.T) {
	_, s, nginx := statusOfWebPair(t, func(w *world) {
		w.local.Quorate, w.local.Leader, w.local.Contact, w.local.Peers = false, "", time.Hour, nil
	})
	if !strings.HasSuffix(nginx.Runbook, "#a-host-is-dead") || s.Problems[0].Runbook != nginx.Runbook {
		t.Errorf("the message names %q, and the status %q", nginx.Runbook, s.Problems[0].Runbook)
	}
}

func TestANodeThatShutsDownIsNotCalledUnfit(t *testing.T) {
	_, _, nginx := statusOfWebPair(t, func(w *world) {
		w.change(func(s *cluster.State) { s.Member("beta").State, s.Member("beta").History = cluster.NodeLeaving, nil })
	})
	if nginx.Summary != "nginx is at risk, because beta is shutting down." || nginx.Remedy != "" {
		t.Errorf("%+v", nginx)
	}
}

func TestAServiceIsOnTheHoldersOfAllItsAddresses(t *testing.T) {
	w, _, nginx := statusOfWebPair(t, func(w *world) {
		w.add(`resource "nginx-ip2" {
		  agent  = "ha:ip"
		  params = { address = "10.0.0.7", serves = "nginx-clone", takeover = "vrrp" }
		}`)
		w.applyAll(w.state.Member("beta").SetHeld([]string{"nginx-ip2"}))
		w.peer("beta").Holds = event.AddressHeld{Resource: "nginx-ip2", Holds: true}.Update(nil)
	})
	if nginx.Summary != "nginx is up on alpha and beta." {
		t.Errorf("%+v", nginx)
	}
	out, _ := w.command("ready")
	if !regexp.MustCompile(`\nnginx +2 nodes .*, to another node`).MatchString(out) {
		t.Error(out)
	}
}
