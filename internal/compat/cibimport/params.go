package cibimport

import (
	"cmp"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/config"
)

// cibsecret replaces a value by the placeholder, and keeps it below the directory on every node.
const (
	secretPlaceholder = "lrm://"
	secretDirectory   = "/var/lib/pacemaker/lrm/secrets/"
)

// resolveParams gives each resource its own copy of the parameters that it shares by id-ref, so that
// one resource can be edited or removed alone. Adopt reports the references that lead nowhere.
func (c *converter) resolveParams() {
	refs := cluster.NewReferences(c.cfg)
	for _, r := range refs.Resources {
		r.Params = slices.Clone(r.Params)
		for i := range r.Params {
			set := &r.Params[i]
			*set = *cmp.Or(refs.Set(set), set)
			set.Pairs = slices.Clone(set.Pairs)
			for j, p := range set.Pairs {
				if target := refs.Pairs[p.Ref]; p.Ref != "" && target != nil {
					set.Pairs[j] = cluster.NVPair{Name: cmp.Or(p.Name, target.Name), Value: target.Value}
				}
			}
		}
	}
}

func (c *converter) secrets(p path) {
	for _, source := range c.sources(p) {
		for _, set := range source.Params {
			for i, pair := range set.Pairs {
				switch file := secretDirectory + p.primitive().ID + "/" + pair.Name; {
				case pair.Value != secretPlaceholder:
				case source != p.primitive():
					c.remark(config.ToMend, c.title(p), "it inherits cibsecret's placeholder from %s; remove it there, and write %s = file(%q) in this resource", source.ID, pair.Name, file)
				default:
					set.Pairs[i] = cluster.NVPair{Name: pair.Name, File: file}
					c.remark(config.SpelledOut, c.title(p), "%s is read from cibsecret's file %s; move it before you purge Pacemaker", pair.Name, file)
				}
			}
		}
	}
}
