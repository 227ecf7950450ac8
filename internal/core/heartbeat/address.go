package heartbeat

import "hash/fnv"

// Address stands for the resource of a VRRP address in a heartbeat, or for a remark on one or on a service.
// Names would take too much room there. It serves the status only.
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

// HeardOnMember is what it names if that router can only be a member.
func HeardOnMember(resource string) Address { return AddressOf(resource + " on member") }

// UnfitFor is what a node names instead, while its speaker could not serve the address.
func UnfitFor(resource string) Address { return AddressOf(resource + " unfit") }

// NoLinkFor is what it names as well if the cause is an interface, which the log does not show.
func NoLinkFor(resource string) Address { return AddressOf(resource + " no link") }

// NoGatewayFor is what a node names while neither it nor any node that it knows reaches the address's gateway.
func NoGatewayFor(resource string) Address { return AddressOf(resource + " no gateway") }

// StillServes is what a node names for an instance whose stop or demotion has begun, and has yet to interrupt it.
func StillServes(instance string) Address { return AddressOf(instance + " still serves") }

// Fails is what a node that cannot commit names for a service whose clients it receives, and does not serve.
func Fails(service string) Address { return AddressOf(service + " fails") }

// FailsSome is what it names if it serves only some of them.
func FailsSome(service string) Address { return AddressOf(service + " fails some") }

// CannotTell is what it names if it lacks the evidence.
func CannotTell(service string) Address { return AddressOf(service + " cannot tell") }

// ServesTheRest follows those. It says that the node serves the clients of all its other services.
var ServesTheRest = AddressOf("serves the rest")
