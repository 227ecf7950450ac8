package protect

import (
	"fmt"
	"slices"
	"strings"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/policy/webserver"
)

const mostNamedFiles = 4

// AddFiles adds a files block for the server's configuration directory. Whatever prevents that is only
// a warning. It excludes nothing, because it cannot know whether a difference is intended.
func (p *Proposal) AddFiles(hosts []Host, running *cluster.Config, compare func(dir string) (*client.FilesPlan, error)) {
	dir, id := hosts[0].ConfigDirectory, p.Resources[0]
	sets := slices.Clone(running.Files)
	defer func() { p.warnOfCertificates(hosts[0].UnitFacts, sets) }()
	if dir == "" {
		p.compareOwnDirectory(hosts[0].ID, sets, compare)
		return
	}
	set := cluster.FileSet{ID: id, FileScope: cluster.FileScope{Paths: []string{dir}}, Resource: id}
	for _, other := range running.Files {
		if other.Resource == id && other.Covers(dir) {
			return
		}
		if other.ID == id || slices.ContainsFunc(other.Paths, func(path string) bool { return cluster.PathsOverlap(path, dir) }) {
			p.warn("no files block is added for %s, because of the block %s; check its paths and resource with 'ha config edit'", dir, other.ID)
			return
		}
	}
	plan, err := compare(dir)
	if err != nil {
		p.warn("the nodes will not compare %s: %v; add a files block with 'ha config edit'", dir, err)
		return
	}
	sets = append(sets, set)
	p.Text += "\n" + string(config.Format(&cluster.Config{Files: []cluster.FileSet{set}}))
	p.Summary = append(p.Summary, fmt.Sprintf("The nodes compare %s. After an edit, 'ha files push %s' copies it to the others.", dir, id))
	for _, n := range plan.Nodes {
		p.warnOfDifferences(id, plan.From, n)
	}
}

// compareOwnDirectory names a unit's directory in /etc if it differs between the nodes. Some servers keep
// state there, and discard the data that does not match it.
func (p *Proposal) compareOwnDirectory(unit string, sets []cluster.FileSet, compare func(dir string) (*client.FilesPlan, error)) {
	dir := "/etc/" + ShortName(unit)
	if unit == "" || slices.ContainsFunc(sets, func(set cluster.FileSet) bool { return set.Covers(dir) }) {
		return
	}
	plan, err := compare(dir)
	if err != nil { // the summary says that its files are not compared
		return
	}
	i := slices.IndexFunc(plan.Nodes, func(n client.NodeFiles) bool { return len(n.Changes) > 0 })
	if i < 0 {
		return
	}
	n := plan.Nodes[i]
	p.warn("files differ between %s and %s: %s; before a failover or drill, make them the same, or share %s if the service writes there",
		plan.From, n.Node, someFiles(changedPaths(n), n.Omitted), dir)
}

func changedPaths(n client.NodeFiles) (names []string) {
	for _, c := range n.Changes {
		names = append(names, c.Path)
	}
	return names
}

func (p *Proposal) warnOfDifferences(id, from string, n client.NodeFiles) {
	names := changedPaths(n)
	if n.Skipped != "" {
		p.warn("the files on %s were not compared: %s; see 'ha files diff %s' afterwards", n.Node, n.Skipped, id)
	} else if len(names) > 0 {
		p.warn("files differ between %s and %s: %s; the next 'ha files push %s' overwrites them, so if that difference is intended, add them to exclude with 'ha config edit'",
			from, n.Node, someFiles(names, n.Omitted), id)
	}
}

// warnOfCertificates does not add them: their directory may hold the host's other keys, or belong to certbot.
func (p *Proposal) warnOfCertificates(f client.UnitFacts, sets []cluster.FileSet) {
	usesTLS := slices.ContainsFunc(f.Sites, func(s site) bool { return !s.Expires.IsZero() && !s.Forwards })
	// Apache names only the files of its virtual hosts, and a macro or an included file may have the rest.
	isApache := webserver.Named(ShortName(f.ID)).Family == webserver.Apache
	if isApache && usesTLS && f.CertificateFiles == nil {
		p.warn("ha has not found the certificate files; unless a files block covers them, a renewed certificate stays on one node")
	}
	outside := slices.DeleteFunc(slices.Clone(f.CertificateFiles), func(name string) bool {
		return slices.ContainsFunc(sets, func(set cluster.FileSet) bool { return set.Covers(name) })
	})
	if len(outside) == 0 {
		return
	}
	p.warn("a renewed certificate would stay on one node, because no files block covers %s; add them to one with 'ha config edit', or see the manual's certbot recipe", someFiles(outside, 0))
}

func someFiles(names []string, omitted int) string {
	named := names[:min(len(names), mostNamedFiles)]
	list := strings.Trim(fmt.Sprintf("%q", named), "[]")
	if more := len(names) - len(named) + omitted; more > 0 {
		list += fmt.Sprintf(" and %d more", more)
	}
	return list
}
