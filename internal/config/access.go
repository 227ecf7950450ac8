package config

import (
	"github.com/hashicorp/hcl/v2"

	"linuxha/internal/cluster"
)

func (r *reader) role(b *hcl.Block) {
	c := r.open("role "+b.Labels[0], b.DefRange, b.Body, nil, hcl.BlockHeaderSchema{Type: "allow", LabelNames: []string{"kind"}},
		hcl.BlockHeaderSchema{Type: "deny"})
	role := cluster.ACLRole{ID: b.Labels[0]}
	for _, block := range c.content.Blocks {
		p := cluster.ACLPermission{Kind: "deny"}
		if block.Type == "allow" {
			p.Kind = block.Labels[0]
			if p.Kind != "read" && p.Kind != "write" {
				r.errorf(block.DefRange, `write allow "read" or allow "write"`, "%s: there is no permission %q", c.at, p.Kind)
			}
		}
		k := r.open("", block.DefRange, block.Body, []string{"id", "xpath", "reference", "object_type", "attribute"})
		p.ID, p.XPath, p.Reference, p.ObjectTag, p.Attribute = k.text("id"), k.text("xpath"), k.text("reference"), k.text("object_type"), k.text("attribute")
		role.Permissions = append(role.Permissions, p)
	}
	r.cfg.ACLRoles = append(r.cfg.ACLRoles, role)
}

func (r *reader) user(b *hcl.Block)      { r.target(b, false) }
func (r *reader) userGroup(b *hcl.Block) { r.target(b, true) }

func (r *reader) target(b *hcl.Block, group bool) {
	c := r.open(b.Type+" "+b.Labels[0], b.DefRange, b.Body, []string{"name", "roles"})
	r.cfg.ACLTargets = append(r.cfg.ACLTargets, cluster.ACLTarget{ID: b.Labels[0], Name: c.text("name"), Group: group, Roles: c.list("roles")})
}
