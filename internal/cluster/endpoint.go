package cluster

import (
	"cmp"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"linuxha/internal/cluster/settings"
)

// Endpoint is a virtual IP with the TCP ports of the service behind it, a health port, or the ports
// of a service behind an external load balancer. Package portprobe probes it.
type Endpoint struct {
	ID, Link    string
	Address     netip.Addr
	Ports       []uint16
	Queries     []settings.Query // of the DNS checks of those ports
	Own, Served *Service         // the same if the address is a member of a group
	Balanced    bool
	HealthPort  bool // it is open on every node, wherever Served runs
	Managed     bool // all of Served is, and none of it is in maintenance
	Index       int  // in Endpoints
}

// Direct reports whether e has no virtual IP, and is used at the nodes' own addresses.
func (e *Endpoint) Direct() bool { return !e.Address.IsValid() }

// DefaultLinkPort is the port of a member's link that names none.
const DefaultLinkPort = 694

// DefaultPorts has the built-in agents that listen on their parameter "port".
var DefaultPorts = map[Agent]string{PostgresAgent: "5432", {Class: "ha", Type: "web"}: "80"}

// Endpoints returns those that have a known port, are not stopped, and may be probed.
func (a *Agreed) Endpoints() []*Endpoint { return a.endpoints }

// EndpointsOf returns those that belong to a service, or serve it.
func (a *Agreed) EndpointsOf(v *Service) []*Endpoint {
	if v == nil {
		return nil
	}
	return a.endpointsOf[v.ID]
}

func (a *agreement) findEndpoints() {
	if a.format < FormatProbes {
		return
	}
	a.endpointsOf = map[string][]*Endpoint{}
	colocated := map[*Service]*Service{}
	for _, x := range slices.Backward(a.config.Colocations) {
		if with := a.ServiceOf(x.With); with != nil && settings.ScoreOr(x.Score, 0) == settings.ScoreOr(Infinity, 0) {
			colocated[a.ServiceOf(x.Resource)] = with
		}
	}
	for _, ip := range a.config.VirtualIPs() {
		prefix, err := ParseAddress(ip.Address)
		if isUnreachable := err != nil || prefix.Addr().IsLoopback() || ip.Link == "lo"; isUnreachable {
			continue
		}
		own := a.ServiceOf(ip.ID)
		if !own.wantsRunning(ip.ID) || own.Kind == Clone || !a.resources[ip.ID].probed {
			continue
		}
		e := &Endpoint{ID: ip.ID, Link: ip.Link, Address: prefix.Addr(), Own: own, Served: a.ServiceOf(ip.Serves), Balanced: ip.Balance != ""}
		if e.Served == nil && own.Kind == Primitive {
			e.Served = colocated[own]
		}
		e.Served = cmp.Or(e.Served, own)
		e.Ports = a.portsOf(e, ip.Balance)
		e.Queries = a.queriesOf(e)
		a.addEndpoint(e)
	}
}

func (a *agreement) addEndpoint(e *Endpoint) {
	if len(e.Ports) == 0 || e.Served.Stopped || !a.resources[e.Served.ID].probed {
		return
	}
	e.Managed = !slices.ContainsFunc(e.Served.Parts, func(id string) bool { return !a.resources[id].managed })
	e.Index, a.endpoints = len(a.endpoints), append(a.endpoints, e)
	for _, v := range slices.Compact([]*Service{e.Own, e.Served}) {
		a.endpointsOf[v.ID] = append(a.endpointsOf[v.ID], e)
	}
}

// portsOf returns the ports that the balancer, the built-in agents and the checks of an endpoint name.
func (a *agreement) portsOf(e *Endpoint, balanced string) []uint16 {
	ports, _ := ParsePorts(balanced)
	for _, id := range e.Served.Parts {
		if r := a.references.Resources[id]; r != nil && a.resources[id].probed {
			ports = append(ports, a.config.ServedPorts(r, e.Address)...)
		}
	}
	slices.Sort(ports)
	return slices.Compact(ports)
}

// queriesOf returns those of an endpoint's DNS checks that ask the service itself.
func (a *agreement) queriesOf(e *Endpoint) (queries []settings.Query) {
	for _, id := range e.Served.Parts {
		r := a.references.Resources[id]
		if r == nil || !a.resources[id].probed {
			continue
		}
		for _, c := range a.config.ChecksOf(r) {
			q, err := settings.QueryOf(c)
			isOwn := q.Server.Addr().IsLoopback() || q.Server.Addr() == e.Address
			if err == nil && isOwn {
				queries = append(queries, q)
			}
		}
	}
	return queries
}

func checkedPort(c Check) string {
	if u, err := c.URL(); err == nil {
		return cmp.Or(u.Port(), map[string]string{"http": "80", "https": "443"}[u.Scheme])
	}
	if q, err := settings.QueryOf(c); err == nil {
		return strconv.Itoa(int(q.Server.Port()))
	}
	address, _ := c.Address() // it is empty after an error
	return address[strings.LastIndex(address, ":")+1:]
}

// deleteEndpointReports deletes a report on the endpoints of a resource ("": all). It does so on every
// node, since they copy from each other which ports used to work.
func (a *applier) deleteEndpointReports(kind reportKind, resource string) {
	endpoints := a.s.Agreed().EndpointsOf(a.s.Agreed().ServiceOf(resource))
	if resource == "" {
		endpoints = a.s.Agreed().Endpoints()
	}
	for i := 0; i < len(a.s.Members) && len(endpoints) > 0; i++ {
		a.member(a.s.Members[i].Name).deleteAttributes(func(name string) bool {
			rest, is := kind.Key(name)
			id, _, _ := strings.Cut(rest, "#")
			return is && slices.ContainsFunc(endpoints, func(e *Endpoint) bool { return e.ID == id })
		})
	}
}
