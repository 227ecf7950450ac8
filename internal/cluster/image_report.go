package cluster

import (
	"slices"
	"strings"
)

const (
	imagePresent = "present"
	imageMissing = "missing: " // and the reason
)

// BanNoImage is the cause of a StartBan, as 'ha explain' shows it.
const BanNoImage = "image not pulled"

// StartBan keeps a primitive from starting on a node, even if no other node can run it. It does
// not affect an instance that runs there.
type StartBan struct {
	Resource string `json:"resource"`
	Node     string `json:"node"`
	Cause    string `json:"cause"`
}

// ImageReport is what a node knows of an image that a container needs.
type ImageReport struct {
	Resource string
	Image    string
	Present  bool
	Problem  string // why it is missing
}

// Pending reports whether the first attempt to get the image has yet to end.
func (r ImageReport) Pending() bool { return !r.Present && r.Problem == "" }

// imageCodec leaves out the resource and the image, which make up the key.
var imageCodec = reportCodec[ImageReport]{
	encode: func(r ImageReport) string {
		if r.Present {
			return imagePresent
		}
		return imageMissing + r.Problem
	},
	decode: func(text string) ImageReport {
		if text == imagePresent {
			return ImageReport{Present: true}
		}
		return ImageReport{Problem: strings.TrimPrefix(text, imageMissing)}
	},
}

func imageKey(resource, image string) string {
	return resource + "-" + ParamsDigest([]NVPair{{Name: ImageParam, Value: image}}, nil)[:12]
}

// Image returns what m has reported of a container's image.
func (m *Member) Image(resource, image string) ImageReport {
	r := imageReport.Get(m, imageKey(resource, image))
	r.Resource, r.Image = resource, image
	return r
}

// SetImages returns the commands after which m has made these reports, and no others.
func (m *Member) SetImages(reports []ImageReport) []Command {
	values := map[string]ImageReport{}
	for _, r := range reports {
		if !r.Pending() {
			values[imageKey(r.Resource, r.Image)] = r
		}
	}
	return imageReport.replace(m, values)
}

// ImageOn returns the image with which a node would start a container now.
func (s *State) ImageOn(r *Resource, node string) string {
	if held := s.Rollout(r.ID).heldOn(node); held != nil {
		return imageIn(held.Params)
	}
	return r.Image()
}

// ImageReports returns the reports of the online nodes on a container's configured image, by node.
func (s *State) ImageReports(r *Resource) (nodes []string, reports []ImageReport) {
	if r.Agent != ContainerAgent {
		return nil, nil
	}
	image := r.Image()
	for i := range s.Members {
		if m := &s.Members[i]; m.State == NodeOnline && !s.IsWitness(m) {
			nodes, reports = append(nodes, m.Name), append(reports, m.Image(r.ID, image))
		}
	}
	return nodes, reports
}

// AfterRollouts returns s as it will be when the primitives that differ from before have been
// pulled and updated everywhere. A plan shows that outcome, not the first step towards it.
func (s *State) AfterRollouts(before *Config) *State {
	next := *s
	var pulled []AttributeChange
	for _, r := range rolledOut(s, before) {
		if !s.changesVersion(before, r) {
			continue
		}
		if x := s.Rollout(r.ID); x != nil {
			next.Rollouts = slices.DeleteFunc(slices.Clone(next.Rollouts), x.is)
			next.Restarts = slices.DeleteFunc(slices.Clone(next.Restarts), func(restart Restart) bool { return s.covers(restart, r.ID) })
		}
		if r.Agent != ContainerAgent {
			continue
		}
		for i := range s.Members {
			pulled = append(pulled, AttributeChange{Node: s.Members[i].Name, Name: imageReport.Name(imageKey(r.ID, r.Image())), Value: imagePresent})
		}
	}
	if pulled == nil && len(next.Rollouts) == len(s.Rollouts) {
		return s
	}
	return next.WithAttributes(pulled)
}
