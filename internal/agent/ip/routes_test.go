package ip

import (
	"os/exec"
	"strings"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/policy/iproute"
)

func withRoutes(routes string, more ...cluster.NVPair) []cluster.NVPair {
	return append([]cluster.NVPair{{Name: "routes", Value: routes}}, more...)
}

// virtualRoutes returns the routes of both families that belong to virtual IPs, as ip shows them.
func (w *world) virtualRoutes() string {
	return w.ip("route show table all proto 104")
}

func (w *world) ip(command string) string {
	w.t.Helper()
	out, err := exec.Command("ip", strings.Fields(command)...).CombinedOutput()
	if err != nil {
		w.t.Fatalf("ip %s: %v: %s", command, err, out)
	}
	return strings.Join(strings.Fields(string(out)), " ")
}

func TestEveryKindOfRoute(t *testing.T) {
	const address = "10.9.0.100/24"
	w := newWorld(t)
	for route, want := range map[string]string{
		"default via 10.9.0.2":                            "default via 10.9.0.2 dev eth0",
		"10.1.0.0/16 dev eth0 src 10.9.0.100 metric 7":    "10.1.0.0/16 dev eth0 scope link src 10.9.0.100 metric 7",
		"default via 192.0.2.1 dev eth0 onlink table 999": "default via 192.0.2.1 dev eth0 table 999 onlink",
		"blackhole 10.2.0.0/16":                           "blackhole 10.2.0.0/16",
		"prohibit 10.2.0.0/16":                            "prohibit 10.2.0.0/16",
		"default via fe80::1 dev eth0":                    "default via fe80::1 dev eth0 metric 1024 pref medium",
		"2001:db8::/32 dev eth0":                          "2001:db8::/32 dev eth0 metric 1024 pref medium",
		"unreachable 2001:db8::/32":                       "unreachable 2001:db8::/32 dev lo metric 1024 pref medium",
	} {
		w.ip("link set lo up")
		w.expect("start", address, cluster.CodeOK, withRoutes(route)...)
		w.expect("reload", address, cluster.CodeOK, withRoutes(route)...)
		if got := w.virtualRoutes(); got != want {
			t.Errorf("%s: the kernel has %q", route, got)
		}
		w.expect("stop", address, cluster.CodeOK) // the record names the route
		if got := w.virtualRoutes(); got != "" {
			t.Errorf("%s: a stop leaves %q", route, got)
		}
	}
}

func TestRoutesFollowAnAddress(t *testing.T) {
	const address, own = "10.9.0.100/24", "default via 10.9.0.2 dev eth0"
	w := newWorld(t)
	w.ip("route add " + own)
	params := withRoutes("default via 10.9.0.3, default via 10.9.0.2")
	w.expect("start", address, cluster.CodeOK, params...)

	t.Log("a reload removes the routes that are no longer listed")
	params = withRoutes("default via 10.9.0.3")
	w.expect("reload", address, cluster.CodeOK, params...)
	if got, want := w.ip("route show default"), "default via 10.9.0.3 dev eth0 proto 104 "+own; got != want {
		t.Errorf("the routes are %q, want %q", got, want)
	}

	t.Log("only the monitor of a granted resource restores a route")
	w.ip("route del default via 10.9.0.3")
	monitor := event.Operation{Name: "vip", Action: "monitor", Interval: time.Second, Params: append(withAddress(address).Params, params...)}
	for _, granted := range []bool{false, true} {
		w.agent.o.Host.Granted = func(event.Operation) bool { return granted }
		if result := w.agent.Run(t.Context(), monitor); result.Code != cluster.CodeOK || (w.virtualRoutes() != "") != granted {
			t.Errorf("granted %v: %+v, with the routes %q", granted, result, w.virtualRoutes())
		}
	}

	w.expect("stop", address, cluster.CodeOK, params...)
	if got := w.ip("route show default"); got != own {
		t.Errorf("a stop leaves %q of the default routes", got)
	}
}

func TestAStopLeavesTheRoutesOfAnotherAddress(t *testing.T) {
	const address, route = "10.9.0.100/24", "default via 10.9.0.2"
	w := newWorld(t)
	for _, staying := range []string{route, route + " dev eth0", route + " metric 10"} {
		other := func(action string) {
			op := event.Operation{Name: "other", Action: action, Params: withRoutes(staying, withAddress("10.9.0.101/24").Params...)}
			if result := w.agent.Run(t.Context(), op); result.Code != cluster.CodeOK {
				t.Fatalf("%s with %s: %+v", action, staying, result)
			}
		}
		other("start")
		want := w.virtualRoutes()
		w.expect("start", address, cluster.CodeOK, withRoutes(route)...)
		w.expect("stop", address, cluster.CodeOK, withRoutes(route)...)
		if got := w.virtualRoutes(); got != want {
			t.Errorf("a stop leaves %q of %q", got, want)
		}
		if other("stop"); w.virtualRoutes() != "" {
			t.Errorf("the last stop leaves %q", w.virtualRoutes())
		}
	}
}

func TestARouteThatCannotBeAdded(t *testing.T) {
	const address = "192.0.2.2/30"
	w := newWorld(t)
	link := cluster.NVPair{Name: "link", Value: "eth0"}
	for routes, want := range map[string]string{
		"default via 192.0.2.1, 10.1.0.0/16 via 10.9.0.2": "",
		"198.51.100.1 dev eth0, default via 198.51.100.1": "",
		"default via 192.0.2.5":                           "192.0.2.5 is not in a network of this host",
		"default dev eth9":                                "interface eth9",
	} {
		op := withAddress(address)
		op.Params = append(op.Params, withRoutes(routes, link)...)
		if problems := w.agent.Prepare(t.Context(), op); (len(problems) > 0) != (want != "") {
			t.Errorf("%s: the plan has %+v", routes, problems)
		}
		if result := w.run("start", address, withRoutes(routes, link)...); (result.Code != cluster.CodeOK) != (want != "") || !strings.Contains(result.Reason, want) {
			t.Errorf("%s: %+v", routes, result)
		}
		w.expect("stop", address, cluster.CodeOK, withRoutes(routes, link)...)
	}
	w.expect("start", address, cluster.CodeNotConfigured, withRoutes("default", link)...)
}

func TestRoutesOfASpeaker(t *testing.T) {
	const address = "10.9.0.100/24"
	w, holds := speakingWorld(t, false)
	routed := func() bool { return w.virtualRoutes() == "default via 10.9.0.2 dev eth0" }
	w.expect("start", address, cluster.CodeOK, withRoutes("default via 10.9.0.2", vrrpParams...)...)
	w.until("the route", routed)
	w.ip("route del default")
	w.until("its return", routed)

	stop := w.advertise(advert(254))
	w.until("its removal from a backup", func() bool { return w.virtualRoutes() == "" })
	stop()
	w.until("the route", routed)

	t.Log("after a refusal, the speaker yields to the lowest priority of a healthy router")
	refused := func() bool { return w.agent.Reports()["vip"].RouteFailure != "" }
	w.expect("reload", address, cluster.CodeOK, withRoutes("default via 192.0.2.1", vrrpParams...)...)
	if w.until("the report", refused); !holds.Load() || !w.has(address) {
		t.Error("the last node has given the address up")
	}
	w.advertise(advert(2))
	if w.until("the removal", func() bool { return !w.has(address) }); !refused() {
		t.Error("a backup has forgotten the refusal")
	}
	if w.agent.CleanUp("vip"); refused() {
		t.Error("it outlasts a cleanup")
	}
	w.expect("stop", address, cluster.CodeOK)
}

func TestARouteThatTheHostsOwnWouldBypassIsReported(t *testing.T) {
	w := newWorld(t)
	w.ip("route add default via 10.9.0.2 metric 100")
	w.ip("-6 route add default via fe80::2 dev eth0")
	for text, isBypassed := range map[string]bool{
		"default via 10.9.0.3 metric 100":          false,
		"default via 10.9.0.3 metric 101":          true,
		"default via 10.9.0.3 metric 101 table 7":  false,
		"10.1.0.0/16 via 10.9.0.3 metric 101":      false,
		"default via fe80::1 dev eth0":             true,
		"default via fe80::1 dev eth0 metric 2000": true,
		"default via fe80::1 dev eth0 metric 1023": false,
	} {
		route, err := iproute.ParseWords(strings.Fields(text))
		if err != nil {
			t.Fatal(err)
		}
		if problems := checkRoutes([]iproute.Route{route}); (len(problems) > 0) != isBypassed {
			t.Errorf("%s: %v", text, problems)
		}
	}
}
