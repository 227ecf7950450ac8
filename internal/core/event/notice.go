package event

// Notice is an event by which an agent asks the core to look at a resource. Agents can give the core
// no other event, so they cannot vouch for a fencing or a write.
type Notice interface {
	Event
	isNotice()
}

func (ResourceNotice) isNotice() {}
func (AddressHeld) isNotice()    {}
func (Stated) isNotice()         {}
func (ReplicaChanged) isNotice() {}
