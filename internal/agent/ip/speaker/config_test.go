package speaker

import (
	"fmt"
	"log/slog"
	"net/netip"
	"strings"
	"testing"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/agent/plugin/plugintest"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/policy/traffic"
	"linuxha/internal/policy/vrrp"
)

// parse takes parameters as "name=value;name=value", without their prefix.
func parse(address, params string) (Config, error) {
	var pairs []cluster.NVPair
	for pair := range strings.SplitSeq(params, ";") {
		name, value, _ := strings.Cut(pair, "=")
		pairs = append(pairs, cluster.NVPair{Name: "vrrp_" + name, Value: value})
	}
	return Parse("site", netip.MustParseAddr(address), pairs)
}

func TestBadParameters(t *testing.T) {
	for params, want := range map[string]string{ // the last one is to blame
		"version=4":                          "neither 2 nor 3",
		"interval=15ms":                      "multiple of 10ms",
		"interval=0":                         "multiple of 10ms",
		"interval=41s":                       "up to 40.95s",
		"version=2;interval=500ms":           "multiple of 1s",
		"password=hunter2":                   "version 3 has no authentication",
		"version=2;password=hunter2hunter2":  "longer than 8 bytes",
		"id=256":                             "1 to 255",
		"id=0":                               "1 to 255",
		"peers=multicast;id=":                "required",
		"peers=alpha":                        "not the address of a host",
		"peers=224.0.0.18 10.0.0.2":          "not the address of a host",
		"peers=fd00::2":                      "same family",
		"source=10.0.0.100":                  "is a virtual IP",
		"addresses=10.0.0.100/24":            "listed twice",
		"addresses=fd00::100":                "vrrp_unadvertised",
		"addresses=10.0.0.101@":              "must follow the @",
		"unadvertised=fd00::100@eth0:web":    "only IPv4",
		"priority=255":                       "2 to 254",
		"priority=alpha=1":                   "2 to 254",
		"priority=alpha=5 alpha=6":           "alpha has two",
		"preempt_delay=5s":                   "without vrrp_preempt",
		"preempt=true;follows=gateway":       "cannot be combined with vrrp_preempt",
		"unhealthy=stop":                     "neither yield nor fault",
		"track_links=eth0 a/b":               "not the name of an interface",
		"notify=/bin/true\n/bin/echo 'hello": "not closed",
		"notify_group=/bin/true":             "needs vrrp_group",
	} {
		_, err := parse("10.0.0.100", params)
		blamed, _, _ := strings.Cut(params[strings.LastIndex(params, ";")+1:], "=")
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") || plugin.Invalid(err)[0].Parameter != "vrrp_"+blamed {
			t.Errorf("%s: got %v, want %q", params, err, want)
		}
	}
	if _, err := parse("fd00::100", "version=2"); err == nil {
		t.Error("version 2 passes with IPv6")
	}
}

var members = []plugin.Member{
	{Name: "alpha", Links: []netip.Addr{netip.MustParseAddr("10.0.0.1"), netip.MustParseAddr("10.9.0.1")}},
	{Name: "beta", Links: []netip.Addr{netip.MustParseAddr("10.0.0.2"), netip.MustParseAddr("10.9.0.2")}},
	{Name: "gamma", Links: []netip.Addr{netip.MustParseAddr("10.9.0.3")}},
}

func TestPriorities(t *testing.T) {
	for params, want := range map[string][]uint8{"": {250, 210, 170}, "priority=beta=150": {100, 150, 100}, "priority=gamma=9 20": {20, 20, 9}} {
		c, _ := parse("10.0.0.100", params)
		for i, m := range members {
			if got := c.priority(m.Name, members); got != want[i] {
				t.Errorf("%q: %s has %d, want %d", params, m.Name, got, want[i])
			}
		}
	}
}

func TestRoutes(t *testing.T) {
	for _, c := range []struct{ address, own, params, want, stranger string }{
		{"10.0.0.100", "10.0.0.7/24 10.0.0.1/24", "", "10.0.0.1 [224.0.0.254 10.0.0.2]", ""},
		{"10.5.0.100", "10.5.0.1/24", "", "10.5.0.1 [224.0.0.254]", ""},
		{"fd00::100", "fd00::1/64 fe80::1/64", "", "fe80::1 [ff02::114]", ""},
		{"10.0.0.100", "10.0.0.7/24 10.0.0.1/24", "id=1;peers=multicast", "10.0.0.7 [224.0.0.18]", ""},
		{"10.0.0.100", "10.0.0.7/24 10.0.0.8/24", "id=1;peers=224.0.0.19;source=10.0.0.9 10.0.0.8", "10.0.0.8 [224.0.0.19]", ""},
		{"10.0.0.100", "10.0.0.7/24 10.0.0.8/24", "id=1;peers=10.0.0.8 10.0.0.9", "10.0.0.8 [10.0.0.9]", "10.0.0.2"},
		{"fd00::100", "fe80::1/64 fd00::1/64", "id=1;peers=fd00::2", "fd00::1 [fd00::2]", "fd00::3"},
	} {
		config, err := parse(c.address, c.params)
		if err != nil {
			t.Fatal(err)
		}
		var own []local
		for word := range strings.FieldsSeq(c.own) {
			own = append(own, local{netip.MustParsePrefix(word), 2})
		}
		r, _ := config.chooseRoute(2, own, "alpha", members)
		if got := fmt.Sprint(r.source, r.to); got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
		if from, err := netip.ParseAddr(c.stranger); err == nil && config.admits(r, packet{Envelope: vrrp.Envelope{From: from}, link: 2}) == nil {
			t.Errorf("%+v: a stranger is admitted", c)
		}
		if config.admits(r, packet{Envelope: vrrp.Envelope{From: netip.MustParseAddr("10.7.0.1")}, link: 3}) == nil {
			t.Errorf("%+v: a host in another network is admitted", c)
		}
	}
}

type claimable struct{ Addresses }

func (claimable) CannotClaim() bool { return false }

func TestFitness(t *testing.T) {
	const absent, unhealthy, healthy = plugin.Absent, plugin.Unhealthy, plugin.Healthy
	for _, c := range []struct {
		params           string
		service, own     plugin.Health
		noGateway, alone bool
		want             vrrp.Fitness
	}{
		{"", healthy, healthy, false, true, vrrp.Fit},
		{"", absent, healthy, false, false, vrrp.Unfit},
		{"", unhealthy, healthy, false, true, vrrp.Degraded},
		{"", healthy, unhealthy, false, false, vrrp.Degraded},
		{"unhealthy=yield", healthy, unhealthy, false, false, vrrp.Degraded},
		{"unhealthy=fault", healthy, healthy, false, false, vrrp.Fit},
		{"unhealthy=fault", unhealthy, healthy, false, false, vrrp.Unfit},
		{"unhealthy=fault", healthy, unhealthy, false, true, vrrp.Unfit},
		{"unhealthy=fault", healthy, unhealthy, true, false, vrrp.Unfit},
		{"unhealthy=fault", healthy, healthy, true, false, vrrp.Degraded},
		{"", healthy, healthy, true, true, vrrp.Degraded},
	} {
		config, _ := parse("10.0.0.100", c.params)
		config.serves = "web"
		daemon := plugintest.New("a", "b")
		daemon.Change(func(_ *cluster.State, local *event.Local) {
			local.Peers = []event.PeerView{{Node: "b", Heard: !c.alone}}
		})
		s := speaker{addresses: claimable{}, config: config, members: plugin.Members(daemon), host: plugin.Host{
			Compare:     func(string, string) traffic.Judgement { return traffic.Judgement{} },
			Health:      func(id string) plugin.Health { return map[string]plugin.Health{"web": c.service, "site": c.own}[id] },
			GatewayLost: func(string) (bool, bool) { return c.noGateway, false },
			Daemon:      daemon,
		}}
		if got, why := s.fitness(); got != c.want {
			t.Errorf("%+v: got %d, %s", c, got, why)
		}
	}
}

func TestFitnessOfAServiceThatFailsACheck(t *testing.T) {
	const unicast = "id=7;peers=10.0.0.2"
	for _, c := range []struct {
		params string
		traffic.Judgement
		want vrrp.Fitness
	}{
		{"", traffic.Judgement{Verdict: traffic.Ties}, vrrp.Fit},
		{"", traffic.Judgement{Verdict: traffic.Yields}, vrrp.Degraded},
		{"unhealthy=fault", traffic.Judgement{Verdict: traffic.Leads}, vrrp.Unfit},
		{"id=7;peers=multicast", traffic.Judgement{Verdict: traffic.Ties, Speakers: 1}, vrrp.Degraded},
		{unicast, traffic.Judgement{Verdict: traffic.Ties}, vrrp.Degraded},
		{unicast, traffic.Judgement{Verdict: traffic.Ties, Speakers: 1}, vrrp.Fit},
	} {
		config, err := parse("10.0.0.100", c.params)
		if err != nil {
			t.Fatal(err)
		}
		s := speaker{addresses: claimable{}, config: config, route: route{to: config.peers}, host: plugin.Host{
			Daemon:      plugintest.New("a", "b"),
			Health:      func(string) plugin.Health { return plugin.Unhealthy },
			Compare:     func(string, string) traffic.Judgement { return c.Judgement },
			GatewayLost: func(string) (bool, bool) { return false, false },
		}}
		if got, why := s.fitness(); got != c.want {
			t.Errorf("%+v: got %d, %s", c, got, why)
		}
	}
}

func TestANodeThatShutsDownYields(t *testing.T) {
	config, err := parse("10.0.0.100", "")
	if err != nil {
		t.Fatal(err)
	}
	daemon := plugintest.New("a", "b")
	s := speaker{addresses: claimable{}, config: config, host: plugin.Host{
		Daemon:      daemon,
		Health:      func(string) plugin.Health { return plugin.Healthy },
		Compare:     func(string, string) traffic.Judgement { return traffic.Judgement{} },
		GatewayLost: func(string) (bool, bool) { return false, false },
	}}
	for nodeState, want := range map[cluster.NodeState]vrrp.Fitness{cluster.NodeOnline: vrrp.Fit, cluster.NodeLeaving: vrrp.Degraded} {
		daemon.Change(func(state *cluster.State, _ *event.Local) { state.Member("a").State = nodeState })
		if got, why := s.fitness(); got != want {
			t.Errorf("while it is %s: got %d, %s", nodeState, got, why)
		}
	}
}

func TestAFollowerPreemptsOnlyBesideItsAddress(t *testing.T) {
	config, err := parse("10.0.0.100", "follows=gateway;priority=254;preempt_delay=5s")
	if err != nil {
		t.Fatal(err)
	}
	gateway := &speaker{}
	s := speaker{addresses: claimable{}, config: config, set: &Set{speakers: map[string]*speaker{"gateway": gateway}}, host: plugin.Host{
		Daemon:      plugintest.New("a", "b"),
		Health:      func(string) plugin.Health { return plugin.Healthy },
		Compare:     func(string, string) traffic.Judgement { return traffic.Judgement{} },
		GatewayLost: func(string) (bool, bool) { return false, false },
	}}
	s.log, s.members = slog.New(slog.DiscardHandler), plugin.Members(s.host.Daemon)
	for isBeside, priority := range map[bool]uint8{true: 254, false: 253} {
		gateway.holds.Store(isBeside)
		s.assess()
		if s.router.Priority != priority || s.router.Preempt != isBeside {
			t.Errorf("beside the gateway (%t), it has %+v", isBeside, s.router.Settings)
		}
	}
}

func TestChecksum(t *testing.T) {
	from, to := netip.MustParseAddr("10.0.0.1"), netip.MustParseAddr("10.0.0.2")
	// The words of the message add up to 0x3b19, and those of the pseudo-header to 0x147f.
	for value, want := range map[string]string{"": "\xb0\x67", "rfc5798": "\xb0\x67", "rfc9568": "\xc4\xe6", "none": ""} {
		c, err := Parse("vip", netip.MustParseAddr("10.0.0.7"), []cluster.NVPair{{Name: "vrrp_checksum", Value: value}})
		if got := c.advert.Marshal(from, to); (err != nil) != (want == "") || err == nil && string(got[6:8]) != want {
			t.Errorf("%q: %x, %v", value, got, err)
		}
	}
}
