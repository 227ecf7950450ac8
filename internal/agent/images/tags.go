package images

import (
	"maps"
	"slices"
	"strings"
)

// These repositories have a tag for each container, which protects its image from a prune.
const (
	currentImages  = "localhost/ha-current:"
	previousImages = "localhost/ha-previous:"
	goodImages     = "localhost/ha-good:" // it outlasts any number of failed updates
)

// IsProtectingName reports whether a name, with a tag or a digest, is in one of those repositories.
func IsProtectingName(name string) bool {
	name = strings.Replace(name, "@", ":", 1)
	isIn := func(repository string) bool { return strings.HasPrefix(name, repository) }
	return slices.ContainsFunc([]string{currentImages, previousImages, goodImages}, isIn)
}

// KeptNames returns those under which a node keeps the images of a tag, the newest first.
func KeptNames(tag string) []string { return []string{currentImages + tag, previousImages + tag} }

// Naming gives names to a stored image, or removes them.
type Naming struct {
	ID     string
	Names  []string
	Remove bool
}

// maybeTag brings the protecting tags up to date in the background, once for each list of the
// images. The caller holds mu.
func (s *Store) maybeTag() {
	if s.tagging || s.taggedAt.Equal(s.listedAt) || s.ctx.Err() != nil {
		return
	}
	commands := retag(s.images, s.wanted)
	if s.taggedAt = s.listedAt; commands == nil {
		return
	}
	s.tagging = true
	s.working.Go(func() {
		var err error
		for i := 0; i < len(commands) && err == nil; i++ {
			err = s.engine.Rename(s.ctx, commands[i])
		}
		if err != nil && s.ctx.Err() == nil {
			s.log.Warn("cannot protect an image from a prune", "engine", s.engine.Name(), "error", err)
		}
		s.Refresh(s.ctx, 0)
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.tagging = false; err != nil {
			s.taggedAt = s.listedAt // not again before the next routine list
		}
	})
}

// retag returns the commands after which the current, previous and last good image of each container have
// our tags. Older images lose their names, so that a prune removes them.
func retag(images []Stored, wanted []Want) (commands []Naming) {
	tags := map[string][]string{} // to add, by image ID
	var pulled, unused []Naming
	needed := map[string]bool{}
	for _, w := range wanted {
		current, previous, good := currentImages+w.Tag, previousImages+w.Tag, goodImages+w.Tag
		needed[current], needed[previous], needed[good] = true, true, true
		i := slices.IndexFunc(images, func(x Stored) bool { return x.is(w.Image) })
		if w.Proven && !w.Former && i >= 0 && !slices.Contains(images[i].Names, good) {
			commands = append(commands, Naming{ID: images[i].ID, Names: []string{good}})
		}
		if w.Former || i < 0 || slices.Contains(images[i].Names, current) {
			continue
		}
		k := slices.IndexFunc(images, func(x Stored) bool { // the one in use: that with the tag may never have run
			return slices.ContainsFunc(wanted, func(o Want) bool { return o.Former && o.Resource == w.Resource && x.is(o.Image) })
		})
		if k < 0 {
			k = slices.IndexFunc(images, func(x Stored) bool { return slices.Contains(x.Names, current) })
		}
		if k >= 0 {
			commands = append(commands, Naming{ID: images[k].ID, Names: []string{previous}})
		}
		id, byDigest := images[i].ID, w.Image.Repository()+"@"+w.Image.Digest
		if tags[id] == nil && slices.Contains(images[i].Names, byDigest) {
			pulled = append(pulled, Naming{ID: id, Names: []string{byDigest}, Remove: true})
		}
		tags[id] = append(tags[id], current)
	}
	for _, id := range slices.Sorted(maps.Keys(tags)) {
		commands = append(commands, Naming{ID: id, Names: tags[id]})
	}
	for _, x := range images {
		names := slices.DeleteFunc(slices.Clone(x.Names), func(name string) bool {
			return needed[name] || !IsProtectingName(name)
		})
		if len(names) > 0 {
			unused = append(unused, Naming{ID: x.ID, Names: names, Remove: true})
		}
	}
	return slices.Concat(commands, pulled, unused)
}
