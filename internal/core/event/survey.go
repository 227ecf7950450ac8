package event

import "time"

// Survey asks the driver how this node stands with the network. One of two voters uses the
// answer to decide whether it should fence first (SAFETY.md#fencing-race). Every Survey is answered by
// one Surveyed, shortly after Limit at the latest.
type Survey struct {
	Peer  string        // the other voter if it is silent, else ""
	Limit time.Duration // how long to wait for the peer and the gateway
}

// Surveyed answers a Survey. Nothing in it is authenticated, so it only changes when a
// fencing begins, never what counts as off.
type Surveyed struct {
	// Stalled: the peer's kernel accepts connections, and its daemon answers none of them.
	Stalled bool
	// NoCarrier: this node has no carrier on the clients' network; without a virtual IP, on any link.
	NoCarrier bool
	Gateway   string // address of the gateway on that network; "": there is none
	Answered  bool   // the gateway has answered this survey
	// Whether the peer's kernel answers on the gateway's network. Neither: it has no link there, or
	// this host was too busy to ask.
	Present, Absent bool
}

func (Surveyed) isEvent() {}
