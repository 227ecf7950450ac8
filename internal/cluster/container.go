package cluster

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// ContainerAgent is ha:container.
var ContainerAgent = Agent{Class: "ha", Type: "container"}

// ImageParam is the parameter of a container that names its image.
const ImageParam = "image"

// ContainerReloads are the parameters of a container that change without a restart.
var ContainerReloads = []string{"stop_signal", "stop_timeout", "auth_file", "registry_user", "registry_password"}

// Image is a reference to a container image: REGISTRY/NAME[:TAG][@DIGEST].
type Image struct {
	Registry string // host[:port]
	Path     string
	Tag      string
	Digest   string // "sha256:..." of the manifest, or the ID of a local image; "": not pinned
}

var imagePattern = regexp.MustCompile(`^([a-zA-Z0-9][a-zA-Z0-9.-]*(?::[0-9]+)?)/([a-z0-9][a-z0-9._/-]*)(?::(\w[\w.-]*))?(?:@(sha256:[0-9a-f]{64}))?$`)

// ParseImage reads a reference. It refuses short names, whose meaning depends on the node.
func ParseImage(text string) (Image, error) {
	first, _, found := strings.Cut(text, "/")
	if !found || first != "localhost" && !strings.ContainsAny(first, ".:") {
		return Image{}, fmt.Errorf("%q names no registry: write it like docker.io/library/nginx:1.26, or localhost/shop:1 for a local image", text)
	}
	m := imagePattern.FindStringSubmatch(text)
	if m == nil {
		return Image{}, fmt.Errorf("%q is not of the form REGISTRY/NAME:TAG or REGISTRY/NAME:TAG@sha256:DIGEST, with NAME in lower case", text)
	}
	return Image{Registry: m[1], Path: m[2], Tag: m[3], Digest: m[4]}, nil
}

// Local reports whether the image is in no registry.
func (i Image) Local() bool { return i.Registry == "localhost" }

// Repository is the reference without tag and digest.
func (i Image) Repository() string { return i.Registry + "/" + i.Path }

// Name is the reference without its digest.
func (i Image) Name() string {
	if i.Tag == "" {
		return i.Repository()
	}
	return i.Repository() + ":" + i.Tag
}

func (i Image) String() string {
	if i.Digest == "" {
		return i.Name()
	}
	return i.Name() + "@" + i.Digest
}

// ShortImage abbreviates the digest of a reference, for messages.
func ShortImage(text string) string {
	if name, digest, _ := strings.Cut(text, "@sha256:"); len(digest) > 12 {
		return name + " (" + digest[:12] + ")"
	}
	return text
}

// Containers returns the primitives whose agent is ha:container.
func (c *Config) Containers() (found []*Resource) {
	var walk func([]Resource)
	walk = func(resources []Resource) {
		for i := range resources {
			r := &resources[i]
			if walk(r.Children); r.Agent == ContainerAgent {
				found = append(found, r)
			}
		}
	}
	walk(c.Resources)
	return found
}

// Image returns the configured image of a container.
func (r *Resource) Image() string { return imageIn(r.Params) }

func imageIn(sets []AttrSet) string {
	for _, set := range sets {
		if i := slices.IndexFunc(set.Pairs, func(p NVPair) bool { return p.Name == ImageParam }); i >= 0 {
			return set.Pairs[i].Value
		}
	}
	return ""
}

// WithImages returns c with other images for some containers, by their ids.
func (c *Config) WithImages(images map[string]string) *Config {
	if len(images) == 0 {
		return c
	}
	var replace func([]Resource) []Resource
	replace = func(resources []Resource) []Resource {
		resources = slices.Clone(resources)
		for i := range resources {
			r := &resources[i]
			if r.Children = replace(r.Children); images[r.ID] != "" {
				r.Params = withImage(r.Params, images[r.ID])
			}
		}
		return resources
	}
	out := *c
	out.index, out.Resources = nil, replace(c.Resources)
	return &out
}

func withImage(sets []AttrSet, image string) []AttrSet {
	sets = slices.Clone(sets)
	for i := range sets {
		if k := slices.IndexFunc(sets[i].Pairs, func(p NVPair) bool { return p.Name == ImageParam }); k >= 0 {
			sets[i].Pairs = slices.Clone(sets[i].Pairs)
			sets[i].Pairs[k].Value = image
		}
	}
	return sets
}
