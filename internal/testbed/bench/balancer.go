package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"linuxha/internal/testbed/lab"
)

// leastRequests is how many requests each kind of planned change must have met.
const leastRequests = 100_000

// balancers returns the balancer in front of nginx on three hosts.
func balancers() []Contender {
	row := func(name, takeover string, address netip.Addr) Contender {
		return Contender{Name: name, Setting: "balanced nginx on three hosts, takeover by " + takeover, Hosts: 3, system: balanced{nginx{address}, takeover},
			needs: []string{lab.NginxProgram, lab.NftProgram, lab.WrkProgram}, programs: `*ha\ daemon*`, runs: 7,
			goals: map[string]time.Duration{"throughput": 80 * time.Millisecond}} // a goal is shown in milliseconds
	}
	v4, v6 := lab.ServiceTarget.Addr(), lab.ServiceAddress6
	return []Contender{row("balance", "fence", v4), row("balance-vrrp", "vrrp", v4), row("balance-ipv6", "fence", v6), row("balance-vrrp-ipv6", "vrrp", v6)}
}

// balanced is ha with a balanced address.
type balanced struct {
	nginx
	takeover string
}

func (b balanced) install(ctx context.Context, l *lab.Lab) error {
	if err := errors.Join(l.ConfigureNginx(ctx), l.Form(ctx, "normal")); err != nil {
		return err
	}
	return b.apply(ctx, l, lab.BalanceParams)
}

func (b balanced) apply(ctx context.Context, l *lab.Lab, params string) error {
	config := strings.Replace(lab.FrontConfig(nginxResource, b.address, params), `"vrrp"`, `"`+b.takeover+`"`, 1)
	return l.Apply(ctx, l.BaseConfig("normal")+config)
}

func (balanced) boot(context.Context, *lab.Lab, string) error { return nil }

func (b balanced) ready(ctx context.Context, l *lab.Lab) (string, error) {
	return "", b.servedBy(ctx, l, len(l.Nodes()))
}

func (b balanced) servedBy(ctx context.Context, l *lab.Lab, hosts int) error {
	if serving := l.AskServers(ctx, b.address); len(serving) != hosts {
		return fmt.Errorf("%q serve, and not %d hosts", serving, hosts)
	}
	return nil
}

// measure counts the requests that planned changes cost, and compares the throughput with no balancer.
func (b balanced) measure(ctx context.Context, t *trial) error {
	changes := []struct{ key, name, script string }{
		{"standby", "standby of the holder", "ha node standby HOLDER; ha node online HOLDER"},
		{"restart", "rolling restart", "ha resource restart " + lab.FrontClone},
		{"move", "move of the address", "ha resource move " + lab.FrontAddress + "; ha resource clear " + lab.FrontAddress},
	}
	if b.takeover == "vrrp" {
		changes[2].script = "ha resource ban " + lab.FrontAddress + " HOLDER; ha resource clear " + lab.FrontAddress
	}
	for _, change := range changes {
		var requests, failed int
		for requests < leastRequests {
			traffic, err := t.lab.UnderTraffic(ctx, b.address, true, func() error { return b.change(ctx, t, change.script) })
			if err != nil || traffic.Requests == 0 {
				return fmt.Errorf("%s: %w", change.name, cmp.Or(err, errors.New("no request was answered")))
			}
			if traffic.Failed > 0 {
				t.options.Say(change.name + ": requests failed\n" + traffic.Report)
			}
			requests, failed = requests+traffic.Requests, failed+traffic.Failed
		}
		t.record(change.key+"-failed", fmt.Sprintf("%s, failed of %d", change.name, requests), "requests", []float64{float64(failed)})
	}
	var shares []float64
	for range cmp.Or(t.options.Runs, t.runs) {
		without, err := b.throughput(ctx, t.lab, "", 1)
		if err != nil {
			return err
		}
		with, err := b.throughput(ctx, t.lab, lab.BalanceParams, t.Hosts)
		if err != nil {
			return err
		}
		shares = append(shares, 100*with/without)
	}
	t.record("throughput", "keep-alive throughput, of no balancer", "%", shares)
	return nil
}

// change runs a script, in which HOLDER stands for the node with the address.
func (b balanced) change(ctx context.Context, t *trial, script string) error {
	var holder string
	if err := retry(ctx, func() error {
		status, err := t.lab.ClusterStatus(ctx)
		if err != nil {
			return err
		}
		if holder = lab.PlaceOf(status, lab.FrontAddress); !slices.Contains(t.lab.Nodes(), holder) {
			return errors.New("no node holds the address")
		}
		return nil
	}); err != nil {
		return err
	}
	if _, err := t.lab.Shell(ctx, holder, strings.ReplaceAll(script, "HOLDER", holder)); err != nil {
		return err
	}
	_, _, err := t.settle(ctx)
	return err
}

func (b balanced) throughput(ctx context.Context, l *lab.Lab, params string, hosts int) (float64, error) {
	if err := b.apply(ctx, l, params); err != nil {
		return 0, err
	}
	if err := retry(ctx, func() error { return b.servedBy(ctx, l, hosts) }); err != nil {
		return 0, err
	}
	traffic, err := l.UnderTraffic(ctx, b.address, false, func() error { return lab.Sleep(ctx, 3*time.Second) })
	if err == nil && traffic.Requests == 0 {
		err = errors.New("no request was answered")
	}
	return traffic.PerSecond, err
}
