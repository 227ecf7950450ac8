package fitness_test

import (
	"strings"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/policy/fitness"
	"linuxha/internal/testbed/statetest"
)

func TestVerdicts(t *testing.T) {
	const web = `resource "web" {; agent = "systemd:web"; validate = "web -t"; meta = { data = "none" }; check { command = "true" }; };`
	const served = web + `resource "ip" {; agent = "ha:ip"; params = { address = "10.0.0.9", serves = "web" }; };`
	for _, c := range []struct {
		config, service, attribute string // web runs on a
		want                       fitness.Verdict
		diverts                    bool
	}{
		{web, "web", "b #validate-web passed", fitness.Fit, false},
		{strings.Replace(web, `data = "none"`, "", 1), "web", "b #validate-web passed", fitness.Unverified, false},
		{strings.Replace(web, `"none"`, `"!/home"`, 1), "web", "b #validate-web passed", fitness.Unverified, false},
		{web, "web", "b #validate-web inconclusive no mount", fitness.Unverified, false},
		{web, "web", "b #validate-web failed typo", fitness.Unfit, false},
		{web, "web", "a #validate-web failed typo", fitness.Unverified, false}, // it serves all the same
		{web, "web", "b #unprepared-web true", fitness.Unfit, false},
		{web, "web", "b fail-count-web#start_0 1", fitness.Unfit, false},
		{web, "web", "a fail-count-web#start_0 1", fitness.Unverified, false}, // it has started since
		{web, "web", "a #check-web failed 502", fitness.Unfit, true},
		{web, "web", "b #check-web failed 502", fitness.Unverified, false}, // stopped, and cleaned up
		{served, "ip", "a #check-web failed 502", fitness.Unfit, true},
		{served, "web", "a #no-gateway-ip 10.0.0.254", fitness.Unfit, true},
		{web + `files "f" {; paths = ["/f"]; resource = "web"; };`, "web", `b #files-f {"missed":true}`, fitness.Unfit, true},
		{web + `files "f" {; paths = ["/f"]; resource = "web"; };`, "web", `a #files-f {"missed":true}`, fitness.Unfit, false},
	} {
		s := statetest.Web(t, c.config, "a", c.attribute)
		if c.want == fitness.Fit { // only a node that has run the service can be
			s.Facts.Services = []*cluster.ServiceFacts{{Name: "web", Served: map[string]time.Time{"b": time.Unix(1, 0)}}}
		}
		f := fitness.In(s).Of(s.Agreed().ServiceOf(c.service), c.attribute[:1])
		if f.Verdict() != c.want || f.Diverts() != c.diverts || (f.Reason() != "") != f.Unfit() {
			t.Errorf("%s with %s: %s by %+v", c.service, c.attribute, f.Verdict(), f)
		}
	}
}
