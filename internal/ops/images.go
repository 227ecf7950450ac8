package ops

import (
	"maps"
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/config"
)

// Resolver asks nodes which digests the tags of containers have. It returns the answers by
// resource, and then by node.
type Resolver func([]config.Use) map[string]map[string]cluster.ImageAnswer

// Pins are the digests for a proposed configuration.
type Pins struct {
	Images         map[string]string // by container, where the configuration has only a tag
	Wrong, Remarks []config.Problem

	lacking []cluster.Location // bans from the nodes that cannot get the image of a container that is yet to start
}

// ForPlan returns cfg with bans for the nodes that lack a local image. A plan otherwise assumes that
// every pull succeeds.
func (pins *Pins) ForPlan(cfg cluster.Config) *cluster.Config {
	cfg.Locations = slices.Concat(cfg.Locations, pins.lacking)
	return &cfg
}

// PinImages finds a digest for each image of cfg that has none, so that a failover never changes
// the version. An image that the running configuration has just so is left alone.
func PinImages(state *cluster.State, cfg *cluster.Config, resolve Resolver) (pins Pins) {
	if len(cfg.Containers()) == 0 || len(config.CheckAgents(cfg)) > 0 { // Check reports those
		return pins
	}
	var uses []config.Use
	for _, use := range config.Uses(cfg) {
		image, ok := config.ImageOf(cfg, use.Resource)
		switch running, _ := config.ImageOf(&state.Config, use.Resource); {
		case !ok || image == running:
		case image.Digest == "":
			uses = append(uses, use)
		case image.Digest == running.Digest && image.Tag != running.Tag && image.Tag != "":
			p := config.ImageProblem(cfg, use.Resource, "the tag has changed but the digest has not, so the same image keeps running")
			p.Remark, p.Hint = true, "remove @sha256:... to look up "+image.Name()
			pins.Remarks = append(pins.Remarks, p)
		}
	}
	if len(uses) == 0 {
		return pins
	}
	answers := resolve(uses)
	pins.Images = map[string]string{}
	for _, use := range uses {
		pins.choose(state, cfg, use.Resource, answers[use.Resource])
	}
	return pins
}

// choose prefers the registry's digest, then the one in use, then that of a node's own copy.
func (pins *Pins) choose(state *cluster.State, cfg *cluster.Config, id string, answers map[string]cluster.ImageAnswer) {
	image, _ := config.ImageOf(cfg, id)
	running, _ := config.ImageOf(&state.Config, id)
	if running.Name() != image.Name() {
		running.Digest = ""
	}
	remark := func(format string, args ...any) {
		p := config.ImageProblem(cfg, id, format, args...)
		p.Remark = true
		pins.Remarks = append(pins.Remarks, p)
	}
	var registry, local cluster.ImageAnswer // of different local images, the newest counts
	why, holder, differ := "no node that may run it has answered", "", false
	for _, node := range slices.Backward(slices.Sorted(maps.Keys(answers))) {
		a := answers[node]
		if a.Problem != "" {
			why = a.Problem
		}
		if a.Digest != "" {
			registry = a
		}
		differ = differ || a.LocalID != "" && local.LocalID != "" && a.LocalID != local.LocalID
		if a.LocalID != "" && !a.Created.Before(local.Created) {
			local, holder = a, node
		}
	}
	switch {
	case registry.Digest != "":
		image.Digest = registry.Digest
	case local.LocalID != "" && image.Local():
		if image.Digest = local.LocalID; differ {
			remark("the nodes have different images named %s; the newest, on %s, is used", image.Name(), holder)
		}
	case running.Digest != "":
		image.Digest = running.Digest
		remark("cannot look up %s, so it keeps its digest: %s", image.Name(), why)
	case local.LocalID != "":
		image.Digest = local.LocalID
		remark("cannot look up %s, so the copy on %s is used, which other nodes cannot pull: %s", image.Name(), holder, why)
	default:
		p := config.ImageProblem(cfg, id, "cannot look up %s: %s", image.Name(), why)
		if p.Hint = "check its name, the registry and the credentials (auth_file, or registry_user and registry_password)"; image.Local() {
			p.Hint = "build it or 'podman load' it on every node that may run it"
		}
		pins.Wrong = append(pins.Wrong, p)
		return
	}
	if running.Digest != "" && image.Digest != running.Digest {
		remark("the tag %s has moved from %.19s to %.19s", image.Name(), running.Digest, image.Digest)
	}
	pins.Images[id] = image.String()
	if image.Digest != local.LocalID || state.InterruptedBy(cfg, id) != nil { // a service that runs does not move for an image
		return
	}
	for _, node := range slices.Sorted(maps.Keys(answers)) {
		if answers[node].LocalID != image.Digest {
			pins.lacking = append(pins.lacking, cluster.Location{ID: "no-image-" + id + "-" + node, Resource: id, Node: node, Score: "-" + cluster.Infinity})
		}
	}
}

// pinImages pins the images of the document. Its remarks become warnings.
func (c *Change) pinImages() error {
	if c.env.Resolve == nil {
		return nil
	}
	doc := c.Document
	pins := PinImages(c.env.State, doc.Config, c.env.Resolve)
	if err := locate(doc, pins.Wrong); err != nil {
		return err
	}
	for _, p := range pins.Remarks {
		doc.Warnings = append(doc.Warnings, doc.Locate(p))
	}
	doc.Config = doc.Config.WithImages(pins.Images)
	return nil
}

// updateNote tells when a primitive that cfg changes is restarted, as the end of a sentence.
// updated are those that get a rollout.
func updateNote(state *cluster.State, cfg *cluster.Config, id string, updated []string) (note string) {
	was, existed := config.ImageOf(&state.Config, id)
	if image, exists := config.ImageOf(cfg, id); existed && exists && was != image {
		note = "; after the pull"
	}
	v := state.Agreed().ServiceOf(id)
	switch {
	case v == nil || !slices.Contains(updated, id):
	case state.RollingOrder(v.ID) != nil:
		note += "; one instance at a time"
	case cluster.IsFrontEnd(state, v) && !hasOneInstance(state, v, state.Facts.LastEvent):
		note += "; once another instance serves"
	}
	return note
}

// firstPullNote tells how a new container's pull affects a running service, as the end of a sentence.
func firstPullNote(state *cluster.State, cfg *cluster.Config, id string) string {
	image, exists := config.ImageOf(cfg, id)
	if _, existed := config.ImageOf(&state.Config, id); existed || !exists || image.Local() {
		return ""
	}
	nodes := slices.DeleteFunc(state.InterruptedBy(cfg, id), func(node string) bool {
		return !slices.ContainsFunc(state.Member(node).History, func(h cluster.ResourceHistory) bool {
			other := cluster.ConfiguredID(h.ID)
			return h.Active() && (other == id || cfg.FindResource(other) == nil)
		})
	})
	if len(nodes) == 0 {
		return ""
	}
	if state.FormatInUse() >= cluster.FormatSuccessions && state.Config.FindResource(id) != nil {
		return "; after the pull, until which the resource that it replaces keeps running"
	}
	return "; down until its image is pulled: keep the former resource's name, or first run 'podman pull' on " + strings.Join(nodes, ", ")
}
