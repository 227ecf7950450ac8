package suspicion

import (
	"time"

	"linuxha/internal/core/event"
)

// restInterval is how often the gateway is probed while the peer is heard.
const restInterval = 10 * time.Second

// Surveys schedules the surveys of one of two voters, and keeps what they have shown since the
// peer fell silent. The zero value is ready for use.
type Surveys struct {
	out      *event.Survey // not answered yet
	began    time.Duration // the newest one
	silence  time.Duration // since when the peer is silent; 0: it is not
	gateway  string        // that has answered at some time
	answered bool          // it has done so during this silence
	last     *event.Surveyed
	isolated int  // surveys in a row that found it so
	watchful bool // see Watchful
	seen     bool // a survey of this silence has found the peer
	missed   bool // before that, one has reached the gateway and not the peer
	stalled  int  // surveys of this silence that found the peer stalled, less those that did not
}

// Next returns the survey to begin now, or nil. silent is the peer if it is silent, else "".
func (s *Surveys) Next(now time.Duration, silent string, dead time.Duration) *event.Survey {
	pause := restInterval
	if silent == "" {
		s.silence, s.answered, s.last, s.isolated, s.seen, s.missed, s.stalled = 0, false, nil, 0, false, false, 0
	} else if pause = max(dead/2, 250*time.Millisecond); s.silence == 0 {
		s.silence = now
	}
	hasSurveyedSilence := s.began > 0 && s.began >= s.silence // The beginning of a silence ends the pause.
	pauses := hasSurveyedSilence && now < s.began+pause
	if s.out != nil || pauses {
		return nil
	}
	s.began, s.out = now, &event.Survey{Peer: silent, Limit: max(dead/4, 50*time.Millisecond)}
	return s.out
}

// Take notes the answer, and tells whether it ends an isolation. A single survey without an
// answer of the gateway was none.
func (s *Surveys) Take(e event.Surveyed) (reconnected bool) {
	if s.out == nil {
		return false
	}
	current := s.out.Peer != "" && s.silence > 0 && s.began >= s.silence
	s.out = nil
	if e.Answered {
		s.gateway = e.Gateway
	}
	if s.silence == 0 {
		s.watchful = e.Gateway != "" && e.Gateway == s.gateway
	}
	if !current {
		return false
	}
	if !s.seen && e.Answered && e.Absent {
		s.missed = true
	}
	s.seen = s.seen || e.Present
	if e.Stalled {
		s.stalled++
	} else {
		s.stalled--
	}
	if s.last, s.answered = &e, s.answered || e.Answered; s.Isolated() {
		s.isolated++
		return false
	}
	reconnected, s.isolated = s.isolated > 1, 0
	return reconnected
}

// Awaited tells whether the first survey of this silence is yet to be answered.
func (s *Surveys) Awaited() bool { return s.last == nil }

// Isolated tells whether this node does not reach the clients' network. A gateway that has never
// answered counts against no node.
func (s *Surveys) Isolated() bool {
	if s.last == nil {
		return false
	}
	usedToAnswer := s.last.Gateway != "" && s.last.Gateway == s.gateway
	hasLostGateway := usedToAnswer && !s.answered
	return s.last.NoCarrier || hasLostGateway
}

// Stalled tells whether the peer's host is up and its daemon does not run. Most surveys must
// have found that, since a busy daemon can miss one.
func (s *Surveys) Stalled() bool { return s.stalled > 0 }

// Watchful tells whether this node would notice that it is cut off even if it kept its carrier.
// It does not change during a silence, so the peer knows it from the last heartbeat.
func (s *Surveys) Watchful() bool { return s.watchful }

// Absent tells whether the peer left the clients' network when it fell silent, while this node is
// on it. That holds for the whole silence: a peer that returns is seen before it is heard.
func (s *Surveys) Absent() bool { return s.watchful && s.missed }
