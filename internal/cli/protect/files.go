package protect

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
)

const mostExcluded = 50

// AddFiles adds a files block for the server's configuration directory, without the files that
// differ already: those are probably meant to. Whatever prevents that is only a warning.
func (p *Proposal) AddFiles(hosts []Host, running *cluster.Config, compare func(dir string) (*client.FilesPlan, error)) {
	dir, id := hosts[0].ConfigDirectory, p.Resources[0]
	sets := slices.Clone(running.Files)
	defer func() { p.warnOfCertificates(hosts[0].CertificateFiles, sets) }()
	if dir == "" {
		return
	}
	set := cluster.FileSet{ID: id, FileScope: cluster.FileScope{Paths: []string{dir}}, Resource: id}
	for _, other := range running.Files {
		if other.ID == id || slices.ContainsFunc(other.Paths, func(path string) bool { return cluster.PathsOverlap(path, dir) }) {
			p.warn("no files block is added for %s, because of the block %s; check its paths and resource with 'ha config edit'", dir, other.ID)
			return
		}
	}
	plan, err := compare(dir)
	if err == nil {
		set.Exclude, err = differing(dir, plan)
	}
	if err != nil {
		p.warn("the nodes will not compare %s: %v; add a files block with 'ha config edit'", dir, err)
		return
	}
	sets = append(sets, set)
	p.Text += "\n" + string(config.Format(&cluster.Config{Files: []cluster.FileSet{set}}))
	p.Summary = append(p.Summary, fmt.Sprintf("The nodes compare %s. After an edit, 'ha files push %s' copies it to the others.", dir, id))
	if len(set.Exclude) > 0 {
		p.Summary = append(p.Summary, "These differ already, and are excluded: "+strings.Join(set.Exclude, ", "))
	}
}

// warnOfCertificates does not add them: their directory may hold the host's other keys, or belong to certbot.
func (p *Proposal) warnOfCertificates(names []string, sets []cluster.FileSet) {
	const mostNamed = 4
	outside := slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		return slices.ContainsFunc(sets, func(set cluster.FileSet) bool { return set.Covers(name) })
	})
	if len(outside) == 0 {
		return
	}
	list := strings.Trim(fmt.Sprintf("%q", outside[:min(len(outside), mostNamed)]), "[]")
	if len(outside) > mostNamed {
		list += fmt.Sprintf(" and %d more", len(outside)-mostNamed)
	}
	p.warn("a renewed certificate would stay on one node, because no files block covers %s; add them to one with 'ha config edit', or see the manual's certbot recipe", list)
}

// differing returns the outermost paths that differ.
func differing(dir string, plan *client.FilesPlan) (paths []string, err error) {
	var all []string
	for _, n := range plan.Nodes {
		if n.Skipped != "" {
			return nil, errors.New(n.Node + ": " + n.Skipped)
		} else if n.Omitted > 0 {
			return nil, errors.New("too many files differ")
		}
		for _, c := range n.Changes {
			all = append(all, c.Path)
		}
	}
	slices.Sort(all)
	for _, name := range all {
		switch {
		case cluster.FileScope{Paths: paths}.Covers(name):
		case name == dir || cluster.CheckFilesPath(name) != nil:
			return nil, fmt.Errorf("%s differs, and cannot be excluded", name)
		case len(paths) == mostExcluded:
			return nil, errors.New("too many files differ")
		default:
			paths = append(paths, name)
		}
	}
	return paths, nil
}
