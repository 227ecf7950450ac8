package lab

import (
	"errors"
	"fmt"
	"slices"
	"time"
)

// The fence device is a BMC for each host, which all hosts reach on a network of their own
// (the power socket). Of Spec.FenceTime, an agent spends the first 80 % logging in, so an
// agent that dies by then has done nothing. The command takes effect at 90 %, whatever
// has become of its sender: two hosts can fence each other, as they can with real BMCs.

// Limits of Spec.FenceTime and Spec.BootTime.
const (
	MaxFenceTime = 2 * time.Minute
	MaxBootTime  = 10 * time.Minute
)

// deadDeviceTime is how long a call to a dead device takes to fail.
const deadDeviceTime = 2 * time.Second

var errDeadDevice = errors.New("no answer from the device")

// FailFence makes the fence device of a host, or of all hosts if host is "", fail every
// call until Heal.
func (l *Lab) FailFence(host string) error { return l.order(request{Op: opFailFence, Host: host}) }

// Blackout is Crash for a host whose fence device shares its power supply: the device
// fails every call until Start.
func (l *Lab) Blackout(host string) error { return l.order(request{Op: opBlackout, Host: host}) }

// device answers a request of a fence agent.
func (s *supervisor) device(r request) (reply, error) {
	if !slices.Contains(powerOps, r.Op) {
		return reply{}, fmt.Errorf("%q is not for hosts to ask", r.Op)
	}
	tenth := s.spec.FenceTime / 10
	targets, err := s.nodes(r.Host)
	if err != nil {
		return reply{}, err
	}
	if !slices.ContainsFunc(targets, (*host).deviceWorks) {
		time.Sleep(deadDeviceTime)
		return reply{}, errDeadDevice
	}
	switch r.Op {
	case opLogin:
		time.Sleep(8 * tenth)
		return reply{}, nil
	case opPowerStatus, opList:
		time.Sleep(2 * tenth)
		return s.handle(r)
	}
	time.Sleep(tenth)
	defer time.Sleep(tenth)
	if r.Op != opPowerOn && r.Host != "" {
		targets[0].fenced.Add(1)
	}
	return s.handle(r)
}

func (h *host) deviceWorks() bool { return !h.deviceFailed.Load() && !h.blackout.Load() }

func (s *supervisor) failFence(name string) error {
	targets, err := s.nodes(name)
	for _, h := range targets {
		h.deviceFailed.Store(true)
	}
	return err
}
