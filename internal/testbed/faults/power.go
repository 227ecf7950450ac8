package faults

// Power switches the hosts of a trial. The reference host fails with the serving node, and stays off
// until the undo, which boots all hosts.
type Power struct {
	Serving, Spare string
	Nodes          []string

	hosts hosts
}

// Cut cuts the power of nodes.
func (p Power) Cut(nodes ...string) {
	for _, node := range nodes {
		if node == p.Serving {
			p.hosts.must(p.hosts.lab.Crash(p.hosts.reference))
		}
		p.hosts.must(p.hosts.lab.Crash(node))
	}
}

// ShutDown lets a node leave the cluster before it loses power.
func (p Power) ShutDown(node string) {
	p.hosts.run("systemctl stop ha", node)
	p.Cut(node)
}

// Boot starts nodes.
func (p Power) Boot(nodes ...string) { p.hosts.powerOn(nodes) }
