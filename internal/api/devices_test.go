package api

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
)

const (
	sbd       = "fence_device \"power\" {\n agent = \"fence_sbd\"\n}\n"
	sharedBMC = "fence_device \"power\" {\n agent = \"fence_ipmilan\"\n params = { ip = \"10.0.9.1\" }\n hosts = { alpha = \"1\", beta = \"2\" }\n}\n"
)

func TestOnlyANewUnsafeDeviceIsRejected(t *testing.T) {
	for _, test := range []struct {
		name, old, new    string
		restore, rejected bool
	}{
		{name: "sbd", old: power, new: sbd, rejected: true},
		{name: "shared BMC", old: power, new: sharedBMC, rejected: true},
		{name: "one unsafe agent for another", old: sbd, new: sharedBMC, rejected: true},
		{name: "second unsafe device", old: sbd, new: sbd + strings.Replace(sbd, "power", "other", 1), rejected: true},
		{name: "unrelated change", old: sharedBMC, new: sharedBMC + "node \"beta\" { standby = true }\n"},
		{name: "restore", old: power, new: sharedBMC, restore: true},
	} {
		t.Run(test.name, func(t *testing.T) {
			d := &running{state: situation(t, test.old)}
			c, cfg, ctx := serve(t, d), parse(t, test.new), t.Context()
			if test.restore {
				ctx = client.Restoring(ctx)
			}
			plan, err := c.Plan(ctx, cfg)
			if _, invalid := errors.AsType[*client.Invalid](err); invalid != test.rejected {
				t.Fatalf("plan: %v", err)
			}
			if !test.rejected && !slices.ContainsFunc(plan.Remarks, func(p config.Problem) bool { return strings.Contains(p.Text, "never used") }) {
				t.Errorf("the plan does not warn: %+v", plan.Remarks)
			}
			_, err = c.Request(ctx, client.Request{Commands: []cluster.Command{{Config: &cluster.ConfigChange{Config: *cfg}}}})
			if (err != nil) != test.rejected || (len(d.taken) == 0) != test.rejected {
				t.Errorf("request: %v, %d taken", err, len(d.taken))
			}
		})
	}
}

func TestStoredUnsafeDeviceIsCritical(t *testing.T) {
	state := situation(t, "cluster \"c\" { watchdog = { device = \"/dev/watchdog\" } }\n"+sbd)
	state.Members[0].Voter, state.Members[1].Voter = true, true
	status, err := serve(t, &running{state: state}).Status(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if d := status.Devices[0]; d.State != "unsafe" || len(d.Fences)+len(d.Maybe) > 0 {
		t.Errorf("the device is shown as %+v", d)
	}
	for _, code := range []string{"fence-device-unsafe", "watchdog-pair"} {
		if !slices.ContainsFunc(status.Warnings, func(w client.Warning) bool { return w.Code == code && w.Severity == "error" }) {
			t.Errorf("no error %s in %+v", code, status.Warnings)
		}
	}
}
