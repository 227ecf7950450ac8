package adoption

import (
	"net/netip"
	"strings"
	"testing"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
)

func TestPropose(t *testing.T) {
	type change func(r *Request, a, b *Host, running *cluster.Config)
	noDevice := func(_ *Request, _, b *Host, _ *cluster.Config) { b.CanFence = false }
	stateful := func(r *Request, _, _ *Host, _ *cluster.Config) { r.Stateless = false }
	bothRun := func(_ *Request, _, b *Host, _ *cluster.Config) { b.Active = true }
	takeover := func(how Takeover) change { return func(r *Request, _, _ *Host, _ *cluster.Config) { r.Takeover = how } }
	listens := func(all ...string) change {
		return func(_ *Request, a, _ *Host, _ *cluster.Config) {
			for _, at := range all {
				a.Listens = append(a.Listens, netip.MustParseAddrPort(at))
			}
		}
	}
	has := func(id, unit string) change {
		return func(_ *Request, _, _ *Host, running *cluster.Config) {
			running.Resources = []cluster.Resource{{ID: id, Kind: cluster.Primitive, Agent: cluster.Agent{Class: "systemd", Type: unit}}}
		}
	}
	for want, changes := range map[string][]change{
		"once the node is fenced": {bothRun},
		`on_fail = "withdraw"`: {func(r *Request, a, _ *Host, _ *cluster.Config) {
			r.Unit, a.Check = "haproxy", &cluster.Check{HTTP: "/"}
		}},
		`takeover = "vrrp"`:                     {noDevice},
		"If b crashes, it moves only after":     {noDevice, takeover(Fence)},
		`members = ["app_1", "app_1-ip"]`:       {stateful},
		`serves  = "app_1-clone"`:               {listens("0.0.0.0:80", "127.0.0.1:81")},
		"error: the cluster cannot fence b":     {stateful, noDevice},
		"error: with --takeover vrrp":           {stateful, takeover(VRRP)},
		"error: app@1 runs on a and b":          {stateful, bothRun},
		"error: on a: app@1 listens on [::]:80": {listens("[::]:80")},
		"error: on a: app@1 listens on 127.0.0.1:80": {listens("127.0.0.1:80", "0.0.0.0:81"), func(_ *Request, _, b *Host, _ *cluster.Config) {
			b.Listens = []netip.AddrPort{netip.MustParseAddrPort("0.0.0.0:80")}
		}},
		"error: on a: app@1 listens on":      {listens("10.0.0.1:80")},
		"error: the cluster runs app@1":      {has("x", "app@1.service")},
		"error: there is a resource called":  {has("app_1-ip", "other")},
		"error: app@1 is not installed, or ": {func(_ *Request, _, b *Host, _ *cluster.Config) { b.Installed = false }},
	} {
		r, running := Request{Unit: "app@1.service", Address: "10.0.0.9", Stateless: true}, &cluster.Config{}
		hosts := []Host{{"a", true, client.UnitFacts{Installed: true, Active: true, Check: &cluster.Check{TCP: "80"}}}, {"b", true, client.UnitFacts{Installed: true}}}
		for _, c := range changes {
			c(&r, &hosts[0], &hosts[1], running)
		}
		var got string
		if p, err := Propose(r, hosts, running); err != nil {
			got = "error: " + err.Error()
		} else if _, err := config.Parse(config.Source{Name: "new", Text: []byte(p.Text)}); err != nil {
			got = err.Error()
		} else {
			got = p.Text + strings.Join(p.Summary, "\n")
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s\nlacks %q", got, want)
		}
	}
}
