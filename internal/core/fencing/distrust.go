package fencing

import (
	"fmt"

	"linuxha/internal/cluster"
)

// Distrust explains that a node has lost one of its routes to a distrusted device, or returns "".
func Distrust(s *cluster.State, node string) string {
	for _, r := range allRoutes(s, node, Action(s)) {
		if device := r.distrusted(s); device != "" {
			return "fence device " + device + " " + Distrusted
		}
	}
	return ""
}

// Distrusted follows the name of such a device.
const Distrusted = "left its target running and is no longer used"

// NoRoute is the answer to a request to fence a node that has no route.
func NoRoute(s *cluster.State, node string, action cluster.FencingAction) string {
	remedy := "configure one"
	if why := Distrust(s, node); why != "" {
		remedy = why + "; correct its settings"
	}
	return fmt.Sprintf("no fence device can %s %s: %s, or power the host off manually and run: ha fence confirm %[2]s", action, node, remedy)
}

// distrusted returns a device of r that has left a target running, or "". It may still switch on.
func (r Route) distrusted(s *cluster.State) (device string) {
	for _, step := range r.Steps {
		if step.Call.Action != string(cluster.FenceOn) && s.FalseReport(step.Call.Device) != nil {
			return step.Call.Device
		}
	}
	return ""
}

// skipDistrusted gives up the routes that have lost their trust since the fencing began.
func (j *job) skipDistrusted(s *cluster.State) {
	for j.phase == delaying && j.step == 0 && j.routes[j.route].distrusted(s) != "" {
		j.failStep(j.current(), j.routes[j.route].distrusted(s)+" "+Distrusted)
	}
}

// Relies returns the device on which the present route of a fencing depends, or "".
func (f *Coordinator) Relies(id uint64) string {
	if j := f.job(id); j != nil && j.phase != ended && j.step == 0 {
		return j.routes[j.route].decisive()
	}
	return ""
}

// decisive returns the last device of r that cuts power, or else its last device.
func (r Route) decisive() (device string) {
	for _, step := range r.Steps {
		if step.Power || !r.EndsBoot() {
			device = step.Call.Device
		}
	}
	return device
}
