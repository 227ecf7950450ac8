package daemon

import (
	"time"

	"linuxha/internal/api/healthport"
	"linuxha/internal/cluster"
	"linuxha/internal/host/cadence"
)

// bindPause is the time between two attempts to open a health port.
const bindPause = time.Second

// HealthSockets returns the sockets for the successor, once Run has ended for a restart.
func (d *Daemon) HealthSockets() healthport.Sockets { return d.healthSockets }

// serveHealthPorts keeps the configured ports open, and returns the function that ends that.
func (d *Daemon) serveHealthPorts() (stop func()) {
	ending, ended := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(ended)
		d.followHealthPorts(ending)
	}()
	return func() {
		close(ending)
		<-ended
		if sockets := d.healthPorts.Close(); d.restarts.Load() {
			d.healthSockets = sockets
		} else {
			sockets.Close()
		}
	}
}

func (d *Daemon) followHealthPorts(ending <-chan struct{}) {
	var applied *cluster.Agreed
	var retry <-chan time.Time
	for {
		changed := d.Changed()
		state, _ := d.State()
		if self := state.Member(d.settings.Node); self != nil && state.Agreed() != applied {
			ports := state.Config.HealthPorts()
			if state.IsWitness(self) {
				ports = nil
			}
			if applied = state.Agreed(); !d.healthPorts.Set(ports) {
				retry = cadence.Next(bindPause)
			}
		}
		select {
		case <-ending:
			return
		case <-changed:
		case <-retry:
			applied, retry = nil, nil
		}
	}
}
