package heartbeat

import "hash/fnv"

// Address stands for the resource of a VRRP address in a heartbeat, where names would take too
// much room. It serves the status only.
type Address uint32

// MaxHolds is how many addresses a packet names.
const MaxHolds = 255

// AddressOf returns the Address of a resource.
func AddressOf(resource string) Address {
	h := fnv.New32a()
	h.Write([]byte(resource))
	return Address(h.Sum32())
}

// HeardElsewhere is what a node names instead, while its speaker hears that another router holds the address.
func HeardElsewhere(resource string) Address { return AddressOf(resource + " elsewhere") }

// UnfitFor is what a node names instead, while its speaker could not serve the address.
func UnfitFor(resource string) Address { return AddressOf(resource + " unfit") }

// NoLinkFor is what it names as well if the cause is an interface, which the log does not show.
func NoLinkFor(resource string) Address { return AddressOf(resource + " no link") }
