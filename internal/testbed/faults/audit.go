package faults

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"linuxha/internal/testbed/lab"
)

// Writes holds serial numbers for each kind of request.
type Writes map[string][]int

// Survivors are the hosts after a fault. A node that has crashed is lost with its disk.
type Survivors struct {
	T                      *testing.T
	Lab                    *lab.Lab
	Nodes                  []string
	Reference              string // no longer needed, so a backup can be restored there
	ToCluster, ToReference Dial
	DialTo                 func(address string) Dial
	Run                    func(script string, on ...string)
}

// Audit is what has become of a service's data.
type Audit struct {
	Err      error  // why the data could not be read
	Stored   Writes // in the cluster
	Restored Writes // from the first backup and the archive, unless that has holes
	// Holes are the files that the archive lacks, each with the surviving nodes that have it.
	Holes    map[string][]string
	Reported bool // the status has a problem about the archive
}

// audit records what has been lost of the writes so far, unless a loss is known already.
func (o *operator) audit() {
	if o.service.Audit == nil || o.Lost != "" {
		return
	}
	o.Collect()
	acknowledged := maps.Clone(o.Acknowledged)
	if o.service.Stateless { // only a service beside it stores data
		maps.DeleteFunc(acknowledged, func(name string, _ []int) bool { return o.service.Requests[name] != nil })
	}
	found := o.service.Audit(Survivors{o.t, o.lab, o.running(o.nodes), o.reference, o.toCluster, o.toReference, o.DialTo, o.run})
	o.Lost = found.lostData(acknowledged)
	o.Collect()
}

// lostData returns the evidence against judge.KeepsData, if there is any.
func (a Audit) lostData(acknowledged Writes) string {
	if a.Err != nil {
		return a.Err.Error()
	}
	if lost := acknowledged.without(a.Stored); len(lost) > 0 {
		return fmt.Sprintf("the cluster lacks %v", lost)
	}
	for _, file := range slices.Sorted(maps.Keys(a.Holes)) {
		if nodes := a.Holes[file]; len(nodes) > 0 {
			return fmt.Sprintf("the archive lacks %s, which is on %v", file, nodes)
		}
		if !a.Reported {
			return fmt.Sprintf("the archive lacks %s, and the status does not report it", file)
		}
	}
	if lost := acknowledged.without(a.Restored); len(lost) > 0 && len(a.Holes) == 0 {
		return fmt.Sprintf("the restored backup lacks %v", lost)
	}
	return ""
}

func (w Writes) without(other Writes) Writes {
	rest := Writes{}
	for name, serials := range w {
		present := slices.Sorted(slices.Values(other[name]))
		for _, serial := range serials {
			if _, found := slices.BinarySearch(present, serial); !found {
				rest[name] = append(rest[name], serial)
			}
		}
	}
	return rest
}
