package report

import (
	"fmt"
	"strconv"
	"strings"
)

// Fault names one thing that fails. Links count from 1, as in 'ha link list'.
//
//	node:beta        the host dies
//	network:2        link 2 fails between all nodes, as with its switch
//	cable:beta:2     beta alone loses link 2
//	device:ipmi-b    the fence device stops answering
//	store:tiebreaker no node reaches the tie-breaker
//	process:db       the primitive dies where it serves
type Fault string

// The kinds of faults.
const (
	NodeFault    = "node"
	NetworkFault = "network"
	CableFault   = "cable"
	DeviceFault  = "device"
	StoreFault   = "store"
	ProcessFault = "process"
)

// Split returns the parts of a fault; those that its kind lacks are empty.
func (f Fault) Split() (kind, name string, link int) {
	kind, name, _ = strings.Cut(string(f), ":")
	number := ""
	switch kind {
	case NetworkFault:
		name, number = "", name
	case CableFault:
		name, number, _ = strings.Cut(name, ":")
	}
	link, _ = strconv.Atoi(number)
	return kind, name, link
}

// Kind returns the first of those parts.
func (f Fault) Kind() string {
	kind, _, _ := f.Split()
	return kind
}

// Text says the fault as a clause: "beta fails".
func (f Fault) Text() string {
	switch kind, name, link := f.Split(); kind {
	case NetworkFault:
		return fmt.Sprintf("link %d fails everywhere", link)
	case CableFault:
		return fmt.Sprintf("%s loses link %d", name, link)
	case DeviceFault:
		return "fence device " + name + " fails"
	case StoreFault:
		return "the tie-breaker fails"
	case ProcessFault:
		return name + " crashes"
	default:
		return name + " fails"
	}
}
