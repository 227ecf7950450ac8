package cluster

// KeyStep is one step of a rotation of the cluster's keys. The keys themselves never enter
// the log; it only keeps two rotations from taking steps at the same time.
type KeyStep struct {
	Base   uint64 `json:"base"` // the State.KeySerial that this step follows
	Serial uint64 `json:"serial"`
	Text   string `json:"text"` // for the event
}

func (a *applier) keys(c *KeyStep) *Rejection {
	if c.Base != a.s.KeySerial || c.Serial <= c.Base {
		return reject(RefusedConflict, "another key rotation is in progress: see 'ha events'")
	}
	a.s.KeySerial = c.Serial
	a.s.Tokens = nil // they pin the authority that goes
	a.event(Event{Kind: "access", Text: c.Text})
	return nil
}
