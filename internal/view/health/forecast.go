package health

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/report"
	"linuxha/internal/view/readiness"
)

// Forecast is what failures would do. Its problems appear only in the verdict, because it is
// computed on demand.
type Forecast struct {
	*report.Report
	Applies bool // nodes, services and configuration are as the scenarios assume
}

// The codes of a verdict without problems.
const (
	ready   = "ready"
	unknown = "unknown"
)

func (f *Forecast) allWell(level client.Level) client.Trouble {
	t, serving := client.Trouble{Code: ready, Level: level}, 0
	var longest report.Service
	var stopping []string
	for _, x := range withoutStorage(f.Services) {
		if x.State == report.Stopping && !slices.Contains(stopping, x.Name) {
			stopping = append(stopping, x.Name)
		}
		if x.State == report.Serving {
			serving++
		}
		if x.Worst != nil && x.Worst.Outage > 0 && x.Worst.Worse(longest.Worst) {
			longest = x
		}
	}
	switch {
	case len(f.Services) == 0:
		t.Text, t.Detail = "No service is configured.", "Add one with 'ha protect' or 'ha apply FILE'."
	case stopping != nil:
		t.Text = subject(stopping, "is", "are") + " stopping, as requested."
	case serving == 0:
		t.Text = "All services are stopped, as requested."
	case !f.Applies:
		t.Code, t.Text, t.Detail = unknown, "All services are running.", "The failure forecast is being computed."
	default:
		t.Text, t.Forecast = "Healthy. The cluster tolerates the failure of any one node.", true
		isStopped := func(x report.Service) bool { return x.State == report.Stopped }
		if slices.ContainsFunc(f.Services, isStopped) {
			t.Text = "The services that run tolerate the failure of any one node."
		} else if level != client.LevelOK { // a minor problem follows, such as a recent crash
			t.Text = "The services are running. The cluster tolerates the failure of any one node."
		}
		if e := longest.Worst; e != nil {
			t.Detail = fmt.Sprintf("The longest downtime would be that of %s if %s: about %s", longest.Name, longest.WorstIf.Text(), readiness.Length(e.Outage))
			if e.Guess {
				t.Detail += ", partly estimated"
			}
			t.Detail += "."
		}
		if i := slices.IndexFunc(f.Singles, func(s report.Scenario) bool { return s.Outcome.Lasting() }); i >= 0 {
			t.Detail += fmt.Sprintf(" Single point of failure: %s stays down if %s.", report.NameOf(f.Services, f.Singles[i].Effects[0].Service), f.Singles[i].Text)
		}
	}
	return t
}

// withoutStorage leaves out the parts of volumes, because the resource above them shares their fate.
func withoutStorage(services []report.Service) []report.Service {
	return slices.DeleteFunc(slices.Clone(services), func(x report.Service) bool { return x.StorageOf != "" })
}

// explained adds the forecast's reason to the problem of a service that is down for no known one.
func (f *Forecast) explained(p problem) problem {
	if p.headline == nil || !p.headline.unexplained {
		return p
	}
	if i := slices.IndexFunc(f.Services, func(x report.Service) bool { return x.ID == p.resource }); i >= 0 && f.Services[i].Stuck != nil {
		h, stuck := *p.headline, f.Services[i].Stuck
		h.detail, h.fix = stuck.Why, stuck.Mend
		p.headline = &h
	}
	return p
}

func foreseeCutOff(_ *facts, f *Forecast) (out []problem) {
	for _, x := range f.Services {
		if x.Stuck != nil && len(x.On) > 0 {
			out = append(out, problem{resource: x.ID, headline: &headline{
				one: "is", many: "are", after: " probably unreachable for clients on " + x.On[0] + ".", detail: x.Stuck.Why, fix: x.Stuck.Mend,
			}})
		}
	}
	return out
}

func foreseeRisks(known *facts, f *Forecast) (out []problem) {
	if x := known.State.Reboot; x != nil && known.outForReboot(x.Node) {
		return nil
	}
	for _, x := range withoutStorage(f.Services) {
		if f.Applies && x.State == report.Serving && x.Stuck == nil && atRisk(x) {
			out = append(out, singleFailureOf(x, "now"))
		}
	}
	return out
}

// doubtedFor is how long a failed drill casts doubt on the forecast, unless it is repeated.
const doubtedFor = 24 * time.Hour

func foreseeFailedDrills(f *facts, _ *Forecast) (out []problem) {
	repeated := map[string]bool{}
	for _, d := range slices.Backward(f.State.Chronicle.Drills) {
		again := "ha drill " + d.Service
		if d.Fence {
			again += " --fence"
		}
		if d.Result == cluster.DrillFailed && !repeated[again] && f.Time.Sub(d.Ended) < doubtedFor && f.Service(d.Service) != nil && f.Service(d.Service).Wanted {
			out = append(out, problem{object: d.Service, resource: d.Service, text: fmt.Sprintf("the last drill of %s failed: %s", d.Service, d.Error), fix: command(again)})
		}
		repeated[again], repeated["ha drill "+d.Service] = true, true // one with fencing covers one without
	}
	return out
}

func atRisk(x report.Service) bool { return report.Fails(x.Worst) }

func singleFailureOf(x report.Service, when string) problem {
	h := &headline{before: "If " + x.WorstIf.Text() + " " + when + ", ", one: "stays", many: "stay", after: " down.", detail: x.Worst.Why, fix: x.Worst.Mend}
	switch {
	case x.Worst.EndsByItself:
		h.after = " down until a replica has caught up."
	case x.Worst.Outcome == report.Waits:
		h.after = " down until you intervene."
	case x.Worst.InPart:
		h.one, h.many, h.after = "serves", "serve", " only some sites."
	case x.Worst.Unfit:
		h.one, h.many, h.after = "is", "are", " left to "+readiness.List(x.Worst.To)+", which is unfit."
	}
	return problem{resource: x.ID, name: x.Name, headline: h}
}

// Risks lists the services that a change would leave down, or newly put at risk. meanwhile is set if that
// lasts only until the change is complete.
func Risks(before, after []report.Service, meanwhile bool) []client.Trouble {
	when := "afterwards"
	if meanwhile {
		when = "meanwhile"
	}
	known := map[string]bool{}
	for _, x := range before {
		known[x.ID] = atRisk(x)
	}
	var down, risks []problem
	isListed := map[string]bool{} // The parts of a service usually share their risk.
	for _, x := range withoutStorage(after) {
		if x.State == report.Away {
			down = append(down, problem{resource: x.ID, name: x.Name, headline: &headline{one: "is", many: "are", after: " down " + when + "."}})
		}
		if name := cmp.Or(x.Name, x.ID); atRisk(x) && !known[x.ID] && !isListed[name] {
			isListed[name] = true
			risks = append(risks, singleFailureOf(x, when))
		}
	}
	return troubles(append(kindOf(ServiceDown).own(down), kindOf(singleFailure).own(risks)...))
}

// QuorumRisk is the risk of a scenario that loses quorum.
func QuorumRisk(s *report.Scenario) []client.Trouble {
	return troubles(kindOf(NoQuorum).own([]problem{{text: s.Then}}))
}

// Readiness returns a forecast in which no service is ready that has a problem which rules that out.
func (r *Report) Readiness(forecast report.Report) report.Report {
	worst := map[string]string{}
	for i, p := range r.problems {
		if p.has(unready) {
			for _, service := range r.servicesOf(i) {
				worst[service] = cmp.Or(worst[service], p.text)
			}
		}
	}
	forecast.Services = slices.Clone(forecast.Services)
	for i := range forecast.Services {
		x := &forecast.Services[i]
		x.Problem = worst[x.ID]
		x.Ready = x.Ready && x.Problem == ""
	}
	return forecast
}

// Ready reports whether every service is either ready, or stopped on request and without a stray
// instance. Otherwise 'ha ready' exits with 3.
func Ready(r *report.Report) bool {
	return r.Unknown == "" && !slices.ContainsFunc(r.Services, func(x report.Service) bool {
		return x.Problem != "" || !x.Ready && x.State != report.Stopped && x.State != report.Stopping
	})
}
