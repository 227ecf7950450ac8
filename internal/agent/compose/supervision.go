package compose

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"linuxha/internal/cluster"
)

// This file decides what to do about the containers of a running project. It has no clock and no I/O.

const (
	// grace is how long after the last step of an administrator's command nothing that it has stopped is
	// started. A unit has as long for 'systemctl restart'.
	grace = 20 * time.Second
	// settling is how long containers may fail after a start, because they wait for each other.
	settling = 30 * time.Second
	// calm is how long a container must work for its failures to be forgotten.
	calm = time.Minute
	// mostFailures of one container move the project.
	mostFailures = 3
	// A container is restarted at once, and then after growing pauses, as Docker's own policy does it.
	firstBackoff, lastBackoff = 100 * time.Millisecond, 15 * time.Second
	// sickPause is the time in which a container that has never become healthy counts as one failure.
	sickPause = 10 * time.Second
)

// rule is what the definition specifies for a service.
type rule struct {
	Awaited   bool     `json:",omitempty"` // another service waits for it to succeed
	MayFinish bool     `json:",omitempty"` // its own exit with 0 is no failure
	RunsOnce  bool     `json:",omitempty"` // it is a job without a restart policy, and no service needs it to keep running
	After     []string `json:",omitempty"` // the services that it depends on
}

// memory is the part of a supervision that a restarted daemon needs.
type memory struct {
	Rules map[string]rule
	// Deployed are the services that have had a container. One that was only added to the file is not missed.
	Deployed map[string]bool
	// Finished are the jobs that have succeeded. A prune removes their containers.
	Finished map[string]bool
	// ByHand has the IDs of the containers whose last start was not by the agent's own 'up'.
	ByHand map[string]bool
	// Signalled has the first signal that Docker has sent to a container since its start, by ID.
	Signalled map[string]string
}

// The signals that Docker's events name, and a stand-in for those that were missed.
const (
	killSignal    = "9"
	unknownSignal = "?"
)

// firstSignalCode is the lowest exit code of a container that a signal has ended.
const firstSignalCode = 129

// reloadSignals are SIGHUP, SIGUSR1 and SIGUSR2, which stop no container.
var reloadSignals = []string{"1", "10", "12"}

// supervision follows one run of a project on this node.
type supervision struct {
	memory
	quietAt   time.Time            // when the grace ends
	settledAt time.Time            // when the settling ends
	failures  map[string]*failures // by the name of a container
	wasWell   map[string]time.Time // by name, the start of the container's last run that was healthy
	restarts  map[string]bool      // the IDs of the containers that the agent is restarting
}

// failures are those of one container since it was last calm.
type failures struct {
	service     string
	count       int
	why         string
	first, last time.Time
	repairAt    time.Time // zero once the last failure has had its repair
	wellSince   time.Time
	isAborted   bool // no restart was tried, and another node would only repeat the job
}

func newSupervision(m memory) *supervision {
	s := &supervision{failures: map[string]*failures{}, wasWell: map[string]time.Time{}, restarts: map[string]bool{}}
	s.memory = m.clone()
	return s
}

func (m memory) clone() memory {
	c := memory{
		Rules: m.Rules, Deployed: map[string]bool{}, Finished: map[string]bool{},
		ByHand: map[string]bool{}, Signalled: map[string]string{},
	}
	maps.Copy(c.ByHand, m.ByHand)
	maps.Copy(c.Deployed, m.Deployed)
	maps.Copy(c.Finished, m.Finished)
	maps.Copy(c.Signalled, m.Signalled)
	return c
}

// note takes an event of one of the project's containers.
func (s *supervision) note(x engineEvent, now time.Time) {
	id := x.Actor.ID
	switch x.Action {
	case "start", "unpause":
		delete(s.Signalled, id)
		delete(s.restarts, id)
	case "kill":
		signal := x.Actor.Attributes["signal"]
		if s.restarts[id] || slices.Contains(reloadSignals, signal) {
			return
		}
		s.Signalled[id] = cmp.Or(s.Signalled[id], signal, unknownSignal)
		fallthrough
	case "die":
		if signal := s.Signalled[id]; signal != "" && signal != killSignal {
			s.makeWay(now)
		}
	case "destroy":
		delete(s.Signalled, id)
		delete(s.ByHand, id)
		s.makeWay(now)
	case "create", "pause":
		s.makeWay(now)
	}
}

// makeWay leaves the project to a command of the administrator's.
func (s *supervision) makeWay(now time.Time) {
	s.quietAt, s.settledAt = now.Add(grace), now.Add(settling)
}

// noteEngineReturn follows a gap in the events. The engine has stopped any of these containers that has ended.
func (s *supervision) noteEngineReturn(ran []string, now time.Time) {
	for _, id := range ran {
		s.Signalled[id] = cmp.Or(s.Signalled[id], unknownSignal)
	}
	s.quietAt, s.settledAt = time.Time{}, now.Add(settling)
}

// condition is what the supervision makes of a container.
type condition int

const (
	well      condition = iota
	finished            // a job that has succeeded
	changing            // it is about to be healthy, finished or removed
	crashed             // it has ended by itself, or was killed
	halted              // a command has stopped or paused it
	unstarted           // only Compose can start it, because it is missing or must wait for others
	unhealthy
	aborted   // an awaited job of the administrator's has failed, and may have done half its work
	abandoned // a job that nothing awaits has failed, and stays so as it would under Docker
)

// member is a container of a deployed service, or the stand-in for a missing one.
type member struct {
	container
	service   string
	condition condition
}

// works reports whether a member needs no repair.
func (m member) works() bool { return m.condition == well || m.isOver() }

func (m member) isOver() bool { return m.condition == finished || m.condition == abandoned }

// hasStarted does not wait for the first probe of a health check, which Docker may make only after a minute.
func (s *supervision) hasStarted(m member) bool {
	awaitsProbe := m.State.Status == "running" && m.condition == changing && !s.Rules[m.service].Awaited
	return m.works() || awaitsProbe
}

// assess returns the members of the project, by service.
func (s *supervision) assess(containers []container) (members []member) {
	for _, name := range slices.Sorted(maps.Keys(s.Rules)) {
		before := len(members)
		for _, c := range containers {
			if c.service() == name && !c.isOneOff() {
				if isRunning(c) && s.Signalled[c.ID] == unknownSignal {
					delete(s.Signalled, c.ID) // It has outlived the engine.
				}
				m := member{c, name, s.conditionOf(c)}
				s.Deployed[name], s.Finished[name] = true, m.isOver()
				members = append(members, m)
			}
		}
		if len(members) == before && s.Deployed[name] {
			missing := member{service: name, condition: unstarted}
			missing.Name, missing.State.Status = name, "missing"
			if s.Finished[name] {
				missing.condition = finished
			}
			members = append(members, missing)
		}
	}
	return members
}

func (s *supervision) conditionOf(c container) condition {
	r, signal, health := s.Rules[c.service()], s.Signalled[c.ID], c.State.Health.Status
	switch c.State.Status {
	case "running":
		if r.Awaited || health == "starting" {
			return changing
		}
		if health == "unhealthy" {
			return unhealthy
		}
		return well
	case "removing":
		if s.Finished[c.service()] { // A prune must not make a job run again.
			return finished
		}
		return changing
	case "restarting":
		return changing
	case "paused":
		return halted
	case "created":
		return unstarted
	}
	hasEndedByItself := signal == "" && c.State.ExitCode < firstSignalCode
	switch succeeded := c.State.ExitCode == 0 && c.State.Error == ""; {
	case succeeded && r.MayFinish && signal == "":
		return finished
	case r.RunsOnce && !r.Awaited && hasEndedByItself:
		return abandoned
	case r.RunsOnce && r.Awaited && s.ByHand[c.ID]:
		return aborted
	case r.Awaited:
		return unstarted
	case signal == "" || signal == killSignal:
		return crashed
	}
	return halted
}

// fault describes what is wrong with a member.
func (m member) fault() string {
	state := m.State
	switch {
	case state.Error != "" && !state.Running:
		return fmt.Sprintf("Docker cannot start the container %s: %s", m.Name, state.Error)
	case m.ID == "":
		return "the service " + m.service + " has no container"
	case m.condition == unhealthy:
		return "the container " + m.Name + " is unhealthy"
	case state.Status == "created":
		return "the container " + m.Name + " has not been started"
	case state.Status == "paused":
		return "the container " + m.Name + " is paused"
	case state.Running:
		return "the container " + m.Name + " is still starting"
	case m.condition == halted:
		return "the container " + m.Name + " was stopped"
	case state.OOMKilled:
		return "the container " + m.Name + " has run out of memory"
	}
	return fmt.Sprintf("the container %s has exited with %d", m.Name, state.ExitCode)
}

// firstFault describes the first member that does not work, or returns "".
func firstFault(members []member) string {
	if i := slices.IndexFunc(members, func(m member) bool { return !m.works() }); i >= 0 {
		return members[i].fault()
	}
	return ""
}

// abandonedJob describes the first job that has failed and is not repeated, or returns "".
func abandonedJob(members []member) string {
	if i := slices.IndexFunc(members, func(m member) bool { return m.condition == abandoned }); i >= 0 {
		return members[i].fault()
	}
	return ""
}

// plan is what one round of the supervision has to do.
type plan struct {
	start, restart []container
	up             bool       // Compose has to start the rest
	failed         []failures // the new ones
}

// decide returns the repairs that are due. isUpping is set while the agent's own 'up' runs.
func (s *supervision) decide(members []member, isUpping bool, now time.Time) (p plan) {
	s.forget(members, now)
	s.awaitChanges(members, now)
	isQuiet := !now.Before(s.quietAt)
	for _, m := range members {
		switch m.condition {
		case well:
			s.wasWell[m.Name] = m.State.StartedAt
		case crashed:
			isBeingReplaced := !isQuiet && hasMember(members, unstarted, m.service)
			if !isBeingReplaced && s.isDue(m, 0, now, &p) {
				p.start = append(p.start, m.container)
			}
		case halted:
			if isQuiet && s.isDue(m, 0, now, &p) {
				p.start = append(p.start, m.container)
			}
		case unstarted:
			if isQuiet && !isUpping && !s.isBlocked(m, members) {
				p.up = s.isDue(m, 0, now, &p) || p.up
			}
		case aborted: // It is only counted, because the former containers may still serve.
			s.isDue(m, sickPause, now, &p)
		case unhealthy:
			if !s.isBlocked(m, members) {
				s.treatUnhealthy(m, now, &p)
			}
		}
	}
	return p
}

// hasMember reports whether a member is in a condition. service may be "" for any.
func hasMember(members []member, c condition, service string) bool {
	return slices.ContainsFunc(members, func(m member) bool { return m.condition == c && (service == "" || m.service == service) })
}

// awaitChanges extends the grace and the settling while a migration runs or a database starts, however long that takes.
func (s *supervision) awaitChanges(members []member, now time.Time) {
	isAwaited := func(m member) bool { return m.condition == changing && s.failures[m.Name] == nil }
	switch {
	case !slices.ContainsFunc(members, isAwaited):
	case now.Before(s.quietAt) && hasMember(members, unstarted, ""): // The administrator's 'up' has yet to start those.
		s.makeWay(now)
	case now.Before(s.settledAt):
		s.settledAt = now.Add(settling)
	}
}

// isBlocked reports whether a member depends on one that does not work.
func (s *supervision) isBlocked(m member, members []member) bool {
	return slices.ContainsFunc(members, func(other member) bool {
		return slices.Contains(s.Rules[m.service].After, other.service) && !other.works()
	})
}

// treatUnhealthy restarts only a container that has been healthy. Any other may be recovering its data, which
// a restart would only repeat.
func (s *supervision) treatUnhealthy(m member, now time.Time, p *plan) {
	if hangs := s.wasWell[m.Name].Equal(m.State.StartedAt); !hangs {
		s.isDue(m, sickPause, now, p)
	} else if s.isDue(m, 0, now, p) {
		s.restarts[m.ID] = true
		p.restart = append(p.restart, m.container)
	}
}

// forget drops the failures of the containers that are calm, finished or gone.
func (s *supervision) forget(members []member, now time.Time) {
	for name, f := range s.failures {
		i := slices.IndexFunc(members, func(m member) bool { return m.Name == name })
		if i >= 0 && !members[i].works() {
			f.wellSince = time.Time{}
			continue
		}
		f.repairAt, f.wellSince = time.Time{}, cmp.Or(f.wellSince, now)
		hasSucceeded := i >= 0 && members[i].condition == finished
		if hasSucceeded || now.Sub(f.wellSince) >= calm {
			delete(s.failures, name)
		}
	}
}

// isDue counts a failure of a member unless that is known, and reports whether its repair is due.
func (s *supervision) isDue(m member, leastPause time.Duration, now time.Time, p *plan) bool {
	f := s.failures[m.Name]
	if f == nil {
		f = &failures{service: m.service, first: now}
		s.failures[m.Name] = f
	}
	if f.repairAt.IsZero() {
		f.count, f.why, f.last = f.count+1, m.fault(), now
		f.isAborted = m.condition == aborted
		f.repairAt = now.Add(max(backoff(f.count), leastPause))
		p.failed = append(p.failed, *f)
	}
	if now.Before(f.repairAt) {
		return false
	}
	f.repairAt = time.Time{}
	return true
}

func backoff(count int) time.Duration {
	if count == 1 {
		return 0
	}
	return min(firstBackoff<<min(count-2, 16), lastBackoff)
}

// isExhausted reports whether restarts do not repair a container. It may fail more often while it waits for
// a service that has only just been started.
func (s *supervision) isExhausted(f failures) bool {
	if f.isAborted {
		return false
	}
	for _, other := range s.failures {
		if other.service != f.service && f.last.Sub(other.first) < settling {
			return false
		}
	}
	return f.count >= mostFailures && !f.last.Before(s.settledAt)
}

// failing returns why a container fails that a restart has not repaired, or "".
func (s *supervision) failing(now time.Time) string {
	for _, name := range slices.Sorted(maps.Keys(s.failures)) {
		f := s.failures[name]
		isBack := !f.wellSince.IsZero() && now.Sub(f.wellSince) >= proving
		if f.count >= mostFailures && !isBack {
			return f.why
		}
	}
	return ""
}

// hasWorkedFor reports whether all containers of a service have worked for some time.
func (s *supervision) hasWorkedFor(least time.Duration, service string, members []member, now time.Time) bool {
	return !slices.ContainsFunc(members, func(m member) bool {
		hasLasted := m.works() && s.failures[m.Name] == nil && now.Sub(m.State.StartedAt) >= least
		return m.service == service && !hasLasted
	})
}

// show returns the members for the status.
func (s *supervision) show(members []member) (shown []cluster.ProjectContainer) {
	const most = 100 // Each node keeps them.
	for _, m := range members[:min(len(members), most)] {
		c := cluster.ProjectContainer{Name: m.Name, Service: m.service, Image: m.Config.Image, State: m.State.Status}
		if m.condition == finished {
			c.State = "finished"
		}
		if m.State.Running {
			c.Health = m.State.Health.Status
		}
		if f := s.failures[m.Name]; f != nil {
			c.Failures = f.count
		}
		shown = append(shown, c)
	}
	return shown
}

// pause returns the time until the next decision about a member that does not work.
func (s *supervision) pause(now time.Time) time.Duration {
	pause := time.Second
	for _, f := range s.failures {
		if f.repairAt.After(now) {
			pause = min(pause, f.repairAt.Sub(now))
		}
	}
	return pause
}
