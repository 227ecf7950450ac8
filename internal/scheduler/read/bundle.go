package read

import (
	"strconv"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/scheduler/model"
)

// readBundle creates the containers, addresses, connections and inner instances
// of a bundle (SCHEDULER.md 29).
func (rn *Input) readBundle(r *model.Resource) bool {
	spec := r.Config.Bundle
	if spec == nil || spec.Engine == "" {
		rn.Warn("bundle " + r.ID + " has no container and is ignored")
		return false
	}
	b := &model.BundleData{Spec: spec}
	r.Bundle = b
	b.PromotedMax = int(settings.IntOr(spec.PromotedMax, 0, 0))
	replicas := spec.ReplicaCount()
	b.PerHost = spec.PerHost()
	hasChild := len(r.Config.Children) > 0
	if hasChild && spec.IPRangeStart == "" && spec.ControlPort != "" {
		b.PerHost = 1 // two on one host could not listen on the same port
	}
	r.Unique = b.PerHost > 1
	if hasChild {
		if spec.IPRangeStart == "" && spec.ControlPort == "" {
			rn.Warn("bundle " + r.ID + " has neither addresses nor a control port to reach what is inside, and is ignored")
			return false
		}
		inner := rn.readResource(innerClone(r.Config, b, replicas), r, "", nil)
		if inner == nil {
			return false
		}
		b.Inner = inner
		r.Children = []*model.Resource{inner}
		r.Promotable = inner.Promotable
		inner.Notify = inner.Children[0].Notify
	}
	for i, address := range spec.Addresses() {
		rep := &model.Replica{Number: i, Addr: address}
		if hasChild && i < len(b.Inner.Children) {
			rep.Child = b.Inner.Children[i]
		}
		b.Replicas = append(b.Replicas, rep)
	}
	for _, rep := range b.Replicas {
		rn.readReplica(r, rep)
	}
	return true
}

// innerClone is the configuration of the clone that a bundle implies for the
// primitive inside it.
func innerClone(c *cluster.Resource, b *model.BundleData, replicas int) *cluster.Resource {
	pairs := []cluster.NVPair{
		settings.Ordered.As("true"),
		settings.CloneMax.As(itoa(replicas)),
		settings.CloneNodeMax.As(itoa(b.PerHost)),
		settings.GloballyUnique.As(strconv.FormatBool(b.PerHost > 1)),
	}
	id := c.ID + "-clone"
	if b.PromotedMax > 0 {
		id = c.ID + "-master"
		pairs = append(pairs, settings.Promotable.As("true"), settings.PromotedMax.As(itoa(b.PromotedMax)))
	}
	return &cluster.Resource{ID: id, Kind: cluster.Clone, Meta: []cluster.AttrSet{{Pairs: pairs}}, Children: c.Children[:1]}
}

// readReplica creates what one replica consists of beside the inner instance.
func (rn *Input) readReplica(r *model.Resource, rep *model.Replica) {
	b := r.Bundle
	number := itoa(rep.Number)
	if rep.Addr != "" {
		rep.Address = rn.readResource(addressConfig(r.ID, b.Spec, rep), r, "", nil)
	}
	rep.Container = rn.readResource(rn.containerConfig(r, rep), r, "", nil)
	rep.Container.IsReplica = true
	if rep.Child == nil {
		return
	}
	rep.Container.Utilization = rep.Child.Utilization
	rep.Child.Utilization = nil

	name := r.ID + "-" + number
	id := name
	if rn.ByID[id] != nil {
		id = r.ID + "-remote-" + number
	}
	g := guest{name: id, container: rep.Container.ID, address: rep.Addr, port: "3121"}
	if g.address == "" {
		g.address = "#uname"
	}
	if b.Spec.ControlPort != "" {
		g.port = b.Spec.ControlPort
	}
	before := 0
	if rn.Node(name) != nil {
		before = len(rn.All)
	}
	rep.Connection = rn.readResource(connectionConfig(g), r, "", nil)
	rep.Node = rn.connectedNode(name, cluster.NodeBundle)
	rep.Node.ReadBefore = before
	rep.Node.Score = -model.Infinity
	rep.Node.Connection = rep.Connection
	rep.Connection.RemoteName = name
}

func addressConfig(bundle string, spec *cluster.BundleSpec, rep *model.Replica) *cluster.Resource {
	params := []cluster.NVPair{{Name: "ip", Value: rep.Addr}}
	if spec.HostInterface != "" {
		params = append(params, cluster.NVPair{Name: "nic", Value: spec.HostInterface})
	}
	netmask := spec.HostNetmask
	if netmask == "" {
		netmask = "32"
	}
	params = append(params, cluster.NVPair{Name: "cidr_netmask", Value: netmask})
	return &cluster.Resource{
		ID: bundle + "-ip-" + strings.ReplaceAll(rep.Addr, ":", "."), Kind: cluster.Primitive,
		Agent:      cluster.Agent{Class: "ocf", Provider: "heartbeat", Type: "IPaddr2"},
		Params:     []cluster.AttrSet{{Pairs: params}},
		Operations: []cluster.Operation{{Name: "monitor", Interval: "60s"}},
	}
}

func (rn *Input) containerConfig(r *model.Resource, rep *model.Replica) *cluster.Resource {
	spec := r.Bundle.Spec
	inside := rep.Child != nil
	options, mountPoints := containerOptions(r, rep)
	params := []cluster.NVPair{
		{Name: "image", Value: spec.Image}, {Name: "allow_pull", Value: "true"},
		{Name: "force_kill", Value: "false"}, {Name: "reuse", Value: "false"},
		{Name: "run_opts", Value: options}, {Name: "mount_points", Value: mountPoints},
	}
	switch {
	case spec.RunCommand != "":
		params = append(params, cluster.NVPair{Name: "run_cmd", Value: spec.RunCommand})
	case inside:
		params = append(params, cluster.NVPair{Name: "run_cmd", Value: "/usr/sbin/pacemaker-remoted"})
	}
	params = append(params, cluster.NVPair{Name: "monitor_cmd", Value: "/bin/true"})
	return &cluster.Resource{
		ID: r.ID + "-" + spec.Engine + "-" + itoa(rep.Number), Kind: cluster.Primitive,
		Agent:      cluster.Agent{Class: "ocf", Provider: "heartbeat", Type: spec.Engine},
		Params:     []cluster.AttrSet{{Pairs: params}},
		Operations: []cluster.Operation{{Name: "monitor", Interval: "60s"}},
	}
}

// containerOptions builds the agent parameters run_opts and mount_points.
func containerOptions(r *model.Resource, rep *model.Replica) (options, mountPoints string) {
	spec := r.Bundle.Spec
	inside := rep.Child != nil
	var b strings.Builder
	var mounts []string
	if spec.Engine == "docker" {
		b.WriteString(" --restart=no")
	}
	if spec.IPRangeStart != "" {
		b.WriteString(" -h " + r.ID + "-" + itoa(rep.Number))
	}
	b.WriteString(" -e PCMK_stderr=1")
	if spec.Network != "" {
		b.WriteString(" --net=" + spec.Network)
	}
	port := spec.ControlPort
	if port == "" {
		port = "3121"
	}
	b.WriteString(" -e PCMK_remote_port=" + port)
	for _, m := range bundleMounts(r, inside) {
		source := m.Source
		if m.SourceRoot != "" {
			source = m.SourceRoot + "/" + r.ID + "-" + itoa(rep.Number)
			mounts = append(mounts, source)
		}
		b.WriteString(" -v " + source + ":" + m.Target)
		if m.Options != "" {
			b.WriteString(":" + m.Options)
		}
	}
	for _, p := range bundlePorts(spec, inside, port) {
		switch {
		case rep.Addr != "":
			b.WriteString(" -p " + rep.Addr + ":" + p.Port + ":" + p.InternalPort)
		case spec.Network != "host":
			b.WriteString(" -p " + p.Port + ":" + p.InternalPort)
		}
	}
	if spec.Options != nil {
		b.WriteString(" " + *spec.Options)
	}
	b.WriteString(" ")
	for _, other := range r.Bundle.Replicas {
		if other.Addr == "" {
			continue
		}
		name := r.ID + "-" + itoa(other.Number)
		if settings.TrueOr(spec.AddHost, true) {
			b.WriteString(" --add-host=" + name + ":" + other.Addr)
		} else {
			b.WriteString(" --hosts-entry=" + other.Addr + "=" + name)
		}
	}
	return b.String(), strings.Join(mounts, ",")
}

// bundleMounts are the storage mappings and those implied for what is inside.
func bundleMounts(r *model.Resource, inside bool) []cluster.StorageMapping {
	mounts := append([]cluster.StorageMapping(nil), r.Bundle.Spec.Storage...)
	if !inside {
		return mounts
	}
	mounts = append(mounts, cluster.StorageMapping{Source: "/etc/pacemaker/authkey", Target: "/etc/pacemaker/authkey"})
	for _, m := range mounts {
		if m.Target == "/var/log" {
			return mounts
		}
	}
	return append(mounts, cluster.StorageMapping{SourceRoot: "/var/log/pacemaker/bundles", Target: "/var/log"})
}

func bundlePorts(spec *cluster.BundleSpec, inside bool, control string) []cluster.PortMapping {
	ports := spec.PublishedPorts()
	if inside {
		ports = append(ports, cluster.PortMapping{Port: control, InternalPort: control})
	}
	return ports
}
