package readiness

import (
	"fmt"
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/report"
)

// Faults lists all that can fail in a cluster.
func Faults(s *cluster.State) []report.Fault {
	var nodes, networks, rest []report.Fault
	for _, n := range s.Members {
		nodes = append(nodes, report.Fault(report.NodeFault+":"+n.Name))
		for k := range n.Links {
			rest = append(rest, report.Fault(fmt.Sprintf("%s:%s:%d", report.CableFault, n.Name, k+1)))
			if k == len(networks) {
				networks = append(networks, report.Fault(fmt.Sprintf("%s:%d", report.NetworkFault, k+1)))
			}
		}
	}
	for _, d := range s.Config.FenceDevices() {
		rest = append(rest, report.Fault(report.DeviceFault+":"+d.ID))
	}
	if s.Tiebreaker != nil {
		rest = append(rest, report.StoreFault+":tiebreaker")
	}
	for _, v := range s.Agreed().Services() {
		for _, part := range v.Parts {
			rest = append(rest, report.Fault(report.ProcessFault+":"+part))
		}
	}
	return slices.Concat(nodes, networks, rest)
}

// ParseFault reads a fault of a cluster. Its kind may be left out where a name says it.
func ParseFault(s *cluster.State, text string) (report.Fault, error) {
	var names []string
	for _, f := range Faults(s) {
		_, short, _ := strings.Cut(string(f), ":")
		if text == string(f) || text == short {
			return f, nil
		}
		names = append(names, string(f), short)
	}
	hint := "name a node, a fence device, a primitive, network:LINK or cable:NODE:LINK"
	if text == "tiebreaker" {
		hint = "no tie-breaker is active"
	} else if v := s.Agreed().ServiceOf(strings.TrimPrefix(text, report.ProcessFault+":")); v != nil && len(v.Parts) > 0 {
		hint = "name one of its primitives: " + List(v.Parts)
	} else if near := cluster.Nearest(fmt.Sprintf("%.100s", text), names); near != "" {
		hint = "did you mean " + near + "?"
	}
	return "", fmt.Errorf("%.100q is not a component that can fail; %s", text, hint)
}

// failure is several faults at once.
type failure struct {
	nodes, devices, processes []string
	cables                    []cable
	store                     bool // of the tie-breaker
}

// cable is a node's link; without a node, that of all.
type cable struct {
	node string
	link int
}

func gather(faults []report.Fault) *failure {
	f := &failure{}
	for _, x := range faults {
		switch kind, name, link := x.Split(); kind {
		case report.NodeFault:
			f.nodes = append(f.nodes, name)
		case report.DeviceFault:
			f.devices = append(f.devices, name)
		case report.StoreFault:
			f.store = true
		case report.ProcessFault:
			f.processes = append(f.processes, name)
		default:
			f.cables = append(f.cables, cable{name, link})
		}
	}
	return f
}

func (f *failure) unplugs(node string, link int) bool {
	return slices.Contains(f.cables, cable{node, link}) || slices.Contains(f.cables, cable{"", link})
}
