package cli

import (
	"bytes"
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/api"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/core/heartbeat"
	"linuxha/internal/view/health"
	"linuxha/internal/view/status"
)

const siteConfig = `
cluster "web" {}
resource "nginx" {
  agent = "systemd:nginx"
  check { http = "/" }
}
clone "front" {
  resource = "nginx"
  meta     = { stateless = true }
}
resource "ip" {
  agent  = "ha:ip"
  params = { address = "10.0.0.100/24", serves = "front", takeover = "vrrp" }
}`

// Two hosts without a fence device, of which only alpha is left.
func TestAllOutputsOfALoneSurvivor(t *testing.T) {
	for _, c := range []struct {
		situation
		serves bool
		first  string // of the status, after its first line
	}{
		{situation{name: "it serves", cause: func(*world) {}, grade: critical, problems: "no-quorum"}, true, "All services are up. front is at risk, because beta is lost.\n! alpha serves front without quorum"},
		{situation{name: "it has booted alone", cause: func(w *world) {
			w.local.Incarnation.Boot, w.local.Contact, w.local.Awaited = "next", -1, []event.Awaited{{Node: "beta", Sign: event.SignNone}}
		}, grade: critical, problems: "no-quorum"}, true, "All services are up. front is at risk, because beta is lost.\n! alpha serves front without quorum"},
		{situation{name: "nginx hangs", cause: func(w *world) {
			w.state = w.state.WithAttributes([]cluster.AttributeChange{{Node: "alpha", Name: "#check-nginx", Value: "failed GET / timed out"}})
		},
			grade: outage, problems: "no-quorum service-down unhealthy"}, false, "front is down as far as alpha knows, and needs you: nginx fails its health check on alpha"},
		{situation{name: "nginx is stopped", cause: func(w *world) {
			w.local.Holds, w.local.Own = nil, slices.DeleteFunc(w.local.Own, func(h cluster.ResourceHistory) bool { return h.ID == "nginx" })
		}, grade: outage, problems: "no-holder no-quorum service-down"}, false, "front may be down, and needs you: nginx does not run on alpha"},
		{situation{name: "it has only just booted", cause: func(w *world) {
			w.local.Contact, w.local.Age = -1, time.Second
			w.local.Holds, w.local.Own = nil, slices.DeleteFunc(w.local.Own, func(h cluster.ResourceHistory) bool { return h.ID == "nginx" })
		}, grade: outage, problems: "no-holder no-quorum service-down"}, false, "front may be down, and the cluster is recovering it: nginx has not started yet"},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := newWorld(t, "alpha", "beta")
			w.text = ""
			w.add(siteConfig)
			*w.peer("beta") = event.PeerView{Node: "beta"}
			w.local.Quorate, w.local.Leader, w.local.Contact = false, "", time.Minute
			w.local.Own, w.local.Holds = slices.Clone(w.state.Member("alpha").History), []heartbeat.Address{heartbeat.AddressOf("ip")}
			var before, after client.News
			must := func(err error) {
				if err != nil {
					t.Fatal(err)
				}
			}
			must(json.Unmarshal(serveWorld(t, api.NewHandler(w)).request("POST", "/v1/news", "{}").Body.Bytes(), &before))
			c.cause(w)
			c.unready = true

			o := serveWorld(t, api.NewHandler(w))
			must(json.Unmarshal(o.request("POST", "/v1/news", "{}").Body.Bytes(), &after))
			if !c.serves && after.Seen.Status == before.Seen.Status {
				t.Error("the web UI does not learn of it")
			}
			problems := o.status(&c.situation)
			o.check(&c.situation, problems)
			o.top(o.ready(&c.situation, problems))
			o.metrics(&c.situation)
			if code := o.request("GET", "/v1/resources/front/here", "").Code; (code == http.StatusOK) != c.serves {
				t.Errorf("front/here answers %d", code)
			}
			if ip := after.Status.Services[1]; (ip.State == client.ServiceUp) != c.serves {
				t.Errorf("%+v", ip)
			}
			var text bytes.Buffer
			printStatus(&text, style{}, health.Of(w.View(), nil).Status())
			if first, rest, _ := strings.Cut(text.String(), "\n"); !strings.Contains(first, "1 of 2 nodes online") || !strings.HasPrefix(rest, c.first) {
				t.Error(text.String())
			}
		})
	}
}

func TestAnAddressWithoutAHolder(t *testing.T) {
	w := newWorld(t, "alpha", "beta")
	w.text = ""
	w.add(siteConfig)
	w.local.Holds = []heartbeat.Address{heartbeat.HeardElsewhere("ip")}
	w.peer("beta").Holds = []heartbeat.Address{heartbeat.UnfitFor("ip"), heartbeat.NoLinkFor("ip")}
	var text bytes.Buffer
	s := health.Of(status.Of(w.state, &w.local, time.Now().Add(time.Minute)), nil).Status() // no election is under way
	printStatus(&text, style{}, s)
	for _, want := range []string{"backup: alpha; unfit: beta", "a VRRP router outside the cluster holds ip", "beta cannot take over ip"} {
		if !strings.Contains(text.String(), want) || s.Level != client.LevelDegraded {
			t.Errorf("%s, without %q in:\n%s", s.Level, want, &text)
		}
	}
}

// A host whose cluster link is cut keeps the address, because its advertisements use the clients' network.
func TestALostNodeMayHoldAnAddress(t *testing.T) {
	w := newWorld(t, "alpha", "beta", "gamma")
	w.text = ""
	w.add(siteConfig)
	w.silence("gamma", cluster.NodeLost, "no heartbeat")
	var text bytes.Buffer
	printStatus(&text, style{}, health.Of(status.Of(w.state, &w.local, time.Now().Add(time.Minute)), nil).Status())
	for _, want := range []string{"no reachable node holds ip", "a lost node may still hold it"} {
		if !strings.Contains(text.String(), want) {
			t.Errorf("want %q in:\n%s", want, &text)
		}
	}
}

func TestFailedChecksAreNotCalledSomethingElse(t *testing.T) {
	for want, failing := range map[string][]cluster.AttributeChange{
		"needs you: ip fails its health check on alpha: nft exited with 1":     {{Node: "alpha", Name: "#check-ip", Value: "failed nft exited with 1"}},
		"needs you: nginx fails its health check on alpha and beta: timed out": {{Node: "alpha", Name: "#check-nginx", Value: "failed timed out"}, {Node: "beta", Name: "#check-nginx", Value: "failed timed out"}},
	} {
		w := newWorld(t, "alpha", "beta")
		w.text = ""
		w.add(strings.Replace(siteConfig, `agent  = "ha:ip"`, "agent = \"ha:ip\"\ncheck { command = \"nft list ruleset\" }", 1))
		w.local.Holds = []heartbeat.Address{heartbeat.AddressOf("ip")}
		var text bytes.Buffer
		printStatus(&text, style{}, health.Of(status.Of(w.state.WithAttributes(failing), &w.local, time.Now().Add(time.Minute)), nil).Status())
		if got := text.String(); !strings.Contains(got, want) || strings.Contains(got, "no node holds") {
			t.Errorf("want %q in:\n%s", want, got)
		}
	}
}
