// Package foreign takes over what people told other cluster software: the
// addresses and checks of a keepalived.conf, the services of Heartbeat's
// haresources. Of files that cannot be taken over it says what they are and what to
// do instead.
package foreign

import (
	"errors"
	"regexp"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/config"
)

// format is one kind of file, known by a line that only it has.
type format struct {
	name string
	mark string // a regular expression; compiling it here would slow every start of the binary
	// read takes the text over; nil where that is not possible.
	read func(t *takeover, text string) error
	// instead says what to do with a file that is not taken over.
	instead func(text string) string
}

// Order counts: what is more particular comes first.
var formats = []format{
	{"a keepalived.conf", `(?m)^\s*(vrrp_(instance|script|sync_group)|virtual_server)\b`, (*takeover).keepalived, nil},
	{"a corosync.conf", `(?m)^\s*totem\s*\{`, nil, corosyncInstead},
	{"the output of 'pcs config'", `(?m)^(Corosync|Pacemaker) Nodes:|^\s*Resource: \S+ \(class=`, nil, cibInstead},
	{"the output of 'crm configure show'", `(?m)^(primitive \S+ \S+|property cib-bootstrap-options:)`, nil, cibInstead},
	{"a configuration of drbd-reactor", `(?m)^\s*\[\[promoter\]\]`, nil, func(string) string {
		return "write a promotable clone for the DRBD resource, and a group with what it lists under 'start', placed with the promoted instance"
	}},
	{"a configuration of Patroni", `(?ms)^scope:.*^postgresql:`, nil, func(string) string {
		return "Patroni keeps choosing its leader; ha can keep the address beside it: an ha:ip and an ha:process whose ready_command asks Patroni's /primary"
	}},
	{"Heartbeat's haresources", `(?m)^[\w.-]+\s+(\S+\s+)*(IPaddr2?::)?\d+\.\d+\.\d+\.\d+(/\S*)?(\s|\z)`, (*takeover).haresources, nil},
}

// Name says what kind of file a text is, "" if it is none of those known here.
func Name(text string) string {
	if f := find(text); f != nil {
		return f.name
	}
	return ""
}

func find(text string) *format {
	for i := range formats {
		if regexp.MustCompile(formats[i].mark).MatchString(text) {
			return &formats[i]
		}
	}
	return nil
}

// Read takes a file over, for a cluster of that name. Host is the node that the file
// is from. A file that is not taken over gives an error that says what to do instead.
func Read(text, name, host string) ([]byte, []config.Remark, error) {
	f := find(text)
	switch {
	case f == nil:
		return nil, nil, errors.New("it is neither a CIB nor a file of other software that is known here")
	case f.read == nil:
		return nil, nil, errors.New("this is " + f.name + ": " + f.instead(text))
	}
	t := &takeover{host: host, config: cluster.Config{Name: name}}
	if err := f.read(t, text); err != nil {
		return nil, nil, errors.New("this is " + f.name + ": " + err.Error())
	}
	return config.Format(&t.config), t.remarks, nil
}

func cibInstead(string) string {
	return "save that of 'cibadmin --query' instead, which has everything"
}

// takeover collects a configuration while a file is read.
type takeover struct {
	host    string
	config  cluster.Config
	remarks []config.Remark
}

func (t *takeover) remark(kind config.RemarkKind, at, text string) {
	t.remarks = append(t.remarks, config.Remark{Kind: kind, At: at, Text: text})
}

// primitive adds a resource that is to be part of a group, and returns it.
func primitive(id string, agent cluster.Agent, params ...cluster.NVPair) cluster.Resource {
	r := cluster.Resource{ID: id, Kind: cluster.Primitive, Agent: agent}
	for _, p := range params {
		if p.Value != "" {
			if r.Params == nil {
				r.Params = []cluster.AttrSet{{}}
			}
			r.Params[0].Pairs = append(r.Params[0].Pairs, p)
		}
	}
	return r
}

// address returns an ha:ip resource.
func address(id, address, link, label string) cluster.Resource {
	return primitive(id, builtin.IP.Agent,
		cluster.NVPair{Name: "address", Value: address}, cluster.NVPair{Name: "link", Value: link}, cluster.NVPair{Name: "label", Value: label})
}

// add puts resources that belong together into the configuration, as a group where
// there are several, and returns the id of the whole.
func (t *takeover) add(id string, members []cluster.Resource) string {
	if len(members) == 1 {
		t.config.Resources = append(t.config.Resources, members[0])
		return members[0].ID
	}
	t.config.Resources = append(t.config.Resources, cluster.Resource{ID: id, Kind: cluster.Group, Children: members})
	return id
}

// prefer makes a resource run on the host that the file is from, while it can.
func (t *takeover) prefer(resource, node, score string) {
	t.config.Locations = append(t.config.Locations, cluster.Location{ID: resource + "-prefers-" + node, Resource: resource, Node: node, Score: score})
}
