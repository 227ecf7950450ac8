package daemon

import (
	"context"
	"net/netip"

	"linuxha/internal/config"
	"linuxha/internal/core/event"
	"linuxha/internal/driver/stream"
	"linuxha/internal/driver/survey"
)

// survey answers the core's question about the network and the peer, off the loop.
func (l *coreRun) survey(s event.Survey) {
	peer := l.addresses()[s.Peer]
	l.working.Go(func() {
		ctx, cancel := l.context()
		defer cancel()
		ctx, expire := context.WithTimeout(ctx, s.Limit)
		defer expire()
		stalled := make(chan bool, 1)
		go func() { stalled <- stream.Stalled(ctx, l.d.credentials.identity, s.Peer, peer) }()
		var addresses []netip.Addr
		for _, a := range peer {
			addresses = append(addresses, a.Addr())
		}
		answer := l.surveyor.Survey(ctx, addresses)
		answer.Stalled = <-stalled
		l.post(answer)
	})
}

// virtualIPs returns the configured virtual IPs, each with the interface that it would use here.
func (l *coreRun) virtualIPs() ([]survey.Address, error) {
	state, _ := l.d.State()
	var out []survey.Address
	for _, v := range config.VirtualIPs(&state.Config) {
		name, err := l.runner.Addresses().InterfaceFor(v.Address, v.Interface)
		if err != nil {
			return nil, err
		}
		out = append(out, survey.Address{IP: v.Address, Interface: name})
	}
	return out, nil
}
