package ip

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"

	"linuxha/internal/agent/ip/speaker"
	"linuxha/internal/agent/plugin"
	"linuxha/internal/agent/records"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// With takeover = "vrrp" a resource is this node's speaker. It runs whether or not the node
// holds the address.

// speaking is the record of a speaker that was started and not stopped.
type speaking struct {
	Boot string `json:"boot"`
	speaker.Tenure
}

func openSpeaking(o Options) (*records.Store[speaking], error) {
	return records.Open(o.Run+"-speakers", func(s *speaking) error {
		if s.Boot != o.Boot {
			return errors.New("not of this boot")
		}
		return nil
	})
}

// parseRouter reads the parameters of a speaker, and returns its addresses too.
func (a *Agent) parseRouter(op event.Operation, c config) (speaker.Config, *router, error) {
	id := cluster.ConfiguredID(op.Name)
	r, primary := &router{agent: a, resource: id, first: c, configs: []config{c}, routes: c.routeList()}, c.addr
	if !primary.IsValid() {
		if r.configs, primary = nil, netip.IPv4Unspecified(); !slices.ContainsFunc(a.linkAddresses(), netip.Addr.Is4) {
			primary = netip.IPv6Unspecified()
		}
	}
	s, err := speaker.Parse(id, primary, op.Params)
	for _, more := range s.More {
		next := c
		next.addr, next.bits, next.label = more.Addr, more.Bits, more.Label
		if more.Link != "" {
			next.link = more.Link
		}
		r.configs = append(r.configs, next)
	}
	return s, r, err
}

func (a *Agent) runSpeaker(op event.Operation, c config) event.Result {
	s, r, err := a.parseRouter(op, c)
	if err != nil {
		return event.Result{Code: cluster.CodeNotConfigured, Reason: err.Error()}
	}
	runs := a.speakers.Runs(s.Resource)
	switch {
	case op.Action == "validate-all":
		return event.Result{}
	case op.Action == "monitor" && runs:
		if problem := r.intruder(); problem != "" {
			return event.Result{Code: cluster.CodeError, Reason: problem}
		}
		return event.Result{}
	case !slices.Contains([]string{"start", "monitor", "reload", "reload-agent"}, op.Action):
		return unimplemented(op)
	case runs:
		a.speakers.Reload(s, r)
		return event.Result{}
	case op.Action == "start":
		if err := a.startSpeaker(s, r, speaker.Tenure{}); err != nil {
			return failed(err)
		}
		return event.Result{}
	}
	// The address alone is not this resource: keepalived may still hold it on this host.
	switch left, err := a.speakerLeft(s.Resource); {
	case err != nil:
		return failed(err)
	case left:
		return event.Result{Code: cluster.CodeError, Reason: "the VRRP speaker of an earlier daemon could not be resumed"}
	}
	return event.Result{Code: cluster.CodeNotRunning, Reason: "the VRRP speaker is not running"}
}

// speakerLeft reports whether there is a trace of a speaker that was not stopped.
func (a *Agent) speakerLeft(resource string) (bool, error) {
	if _, recorded := a.speaking.Get(resource); recorded || !a.o.Lost {
		return recorded, nil
	}
	return speaker.Left(resource)
}

func (a *Agent) startSpeaker(s speaker.Config, r *router, former speaker.Tenure) error {
	if a.o.Host.Daemon == nil {
		return errors.New("a VRRP speaker runs only in the daemon")
	}
	own, err := a.OwnAddresses()
	if err != nil {
		return err
	}
	for _, c := range r.configs {
		if own[c.addr] != "" { // a backup would remove it
			return fmt.Errorf("%v is the host's own address", c.addr)
		}
	}
	if err := a.speaking.Put(s.Resource, speaking{Boot: a.o.Boot}); err != nil {
		return err
	}
	return a.speakers.Start(s, r, former)
}

// resumeSpeakers restarts those of the previous daemon. It needs no quorum or probe.
func (a *Agent) resumeSpeakers() {
	for _, op := range a.o.Host.Active {
		record, recorded := a.speaking.Get(cluster.ConfiguredID(op.Name))
		c, err := parseConfig(op.Params)
		if !recorded || err != nil || !c.vrrp || a.o.Host.Daemon == nil {
			continue
		}
		s, r, err := a.parseRouter(op, c)
		if i := slices.IndexFunc(op.Params, func(p cluster.NVPair) bool { return p.File != "" }); i >= 0 {
			err = fmt.Errorf("the file of parameter %s cannot be read", op.Params[i].Name)
		}
		if err == nil {
			err = a.startSpeaker(s, r, record.Tenure)
		}
		if err != nil {
			a.o.Log.Error("cannot resume a VRRP speaker", "resource", op.Name, "error", err)
		}
	}
}

// closeSpeakers hands the addresses over for a daemon that exits.
func (a *Agent) closeSpeakers() {
	a.speakers.Close(func(resource string, tenure speaker.Tenure) {
		if err := a.speaking.Put(resource, speaking{Boot: a.o.Boot, Tenure: tenure}); err != nil {
			a.o.Log.Warn("the next daemon will hold a new election for a virtual IP", "resource", resource, "error", err)
		}
	})
}

// stopSpeaker ends a resource's speaker, if it has or had one, whatever the parameters have become.
func (a *Agent) stopSpeaker(ctx context.Context, op event.Operation) error {
	id := cluster.ConfiguredID(op.Name)
	if left, err := a.speakerLeft(id); !left {
		return err
	}
	r := &router{agent: a, resource: id}
	if c, err := parseConfig(op.Params); err == nil {
		_, r, _ = a.parseRouter(op, c) // the records name what the parameters do not
	}
	if err := a.speakers.Stop(ctx, id, r); err != nil {
		return err
	}
	return a.speaking.Remove(id)
}

// lacks reports the interfaces and networks that this host would need to hold the addresses and routes.
func (r *router) lacks() (problems []cluster.AgentProblem) {
	if len(r.configs) == 0 {
		problems = r.agent.checkLink(r.first)
	}
	for _, c := range r.configs {
		problems = append(problems, r.agent.checkLink(c)...)
	}
	return append(problems, checkRoutes(r.routes, r.configs...)...)
}

func (a *Agent) prepareSpeaker(op event.Operation, c config) (problems []cluster.AgentProblem) {
	s, r, err := a.parseRouter(op, c)
	if err != nil {
		return plugin.Invalid(err)
	}
	problems = r.lacks()
	if running, _ := a.speakers.Addresses(s.Resource).(*router); running != nil && running.lacks() == nil {
		for i := range problems {
			problems[i].Breaks = true
		}
	}
	for _, c := range r.configs {
		problems = append(problems, a.checkOwn(c)...)
		// A speaker takes its address without asking who has it.
		if p, _ := a.serving(c); p != nil && reserved(c.addr, p) != "" {
			problems = append(problems, cluster.AgentProblem{Parameter: "address", Text: reserved(c.addr, p), Hint: "choose a free address"})
		}
	}
	if problem := r.intruder(); problem != "" && len(problems) == 0 {
		problems = append(problems, cluster.AgentProblem{Parameter: "address", Text: problem, Remark: true})
	}
	if a.o.Host.Daemon == nil {
		return problems
	}
	return append(problems, a.speakers.Prepare(s, r)...)
}
