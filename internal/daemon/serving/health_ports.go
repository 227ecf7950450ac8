package serving

import (
	"time"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/api/healthport"
	"linuxha/internal/cluster"
	"linuxha/internal/host/cadence"
)

// bindPause is the time between two attempts to open a health port.
const bindPause = time.Second

// HealthPorts answers external load balancers. It outlives a core, so that its ports stay open meanwhile.
type HealthPorts struct {
	daemon plugin.Node
	server *healthport.Server
}

// NewHealthPorts takes over the sockets that the previous daemon has left.
func NewHealthPorts(daemon plugin.Node, status healthport.Node, inherited healthport.Sockets) *HealthPorts {
	return &HealthPorts{daemon: daemon, server: healthport.New(status, inherited)}
}

// Failures returns why ports are not open.
func (h *HealthPorts) Failures() map[uint16]error { return h.server.Failures() }

// Serve keeps the configured ports open until stop is called, which returns their sockets.
func (h *HealthPorts) Serve() (stop func() healthport.Sockets) {
	ending, ended := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(ended)
		h.follow(ending)
	}()
	return func() healthport.Sockets {
		close(ending)
		<-ended
		return h.server.Close()
	}
}

func (h *HealthPorts) follow(ending <-chan struct{}) {
	var applied *cluster.Agreed
	var retry <-chan time.Time
	for {
		changed := h.daemon.Changed()
		state, local := h.daemon.State()
		if self := state.Member(local.Node); self != nil && state.Agreed() != applied {
			ports := state.Config.HealthPorts()
			if state.IsWitness(self) {
				ports = nil
			}
			if applied = state.Agreed(); !h.server.Set(ports) {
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
