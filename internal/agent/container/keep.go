package container

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

const (
	maxPulls = 2
	pullTime = 30 * time.Minute
	// A failed pull is repeated after firstRetry, and then less often.
	firstRetry = 2 * time.Second
	lastRetry  = time.Minute
)

// These repositories have a tag for each container, which protects its image from 'podman image prune'.
const (
	currentImages  = "localhost/ha-current:"
	previousImages = "localhost/ha-previous:"
	goodImages     = "localhost/ha-good:" // it outlasts any number of failed updates
)

// Wanted is a container of the running configuration.
type Wanted struct {
	event.Operation
	Unreadable error  // of a parameter's file
	InUse      string // its image on this node, which is the former one during a rollout
	Pull       bool   // this node may run it
	Proven     bool   // the configured image has served for a while
}

// want is one image of a container.
type want struct {
	source
	resource string
	pull     bool
	proven   bool
	former   bool   // it is needed only until a rollout ends
	obstacle string // why it is not pulled: a parameter is unreadable or invalid
}

// pull is the attempts to get one image.
type pull struct {
	cancel context.CancelFunc // nil between two attempts
	err    error              // of the last attempt
	pause  time.Duration
	next   time.Time
}

// keep starts the pulls that are due, ends those that are no longer wanted, and reports on the
// images. It does not wait for a pull. keepImages calls it every few seconds, from one goroutine.
func (a *Agent) keep(ctx context.Context, containers []Wanted) (reports []cluster.ImageReport) {
	wanted := wantsOf(containers)
	if len(wanted) > 0 {
		if err := a.podman.usable(); err != nil {
			for _, w := range wanted {
				reports = append(reports, cluster.ImageReport{Resource: w.resource, Image: w.image.String(), Problem: err.Error()})
			}
			return reports
		}
		a.followHolders()
	}
	return a.images.keep(ctx, wanted)
}

func wantsOf(containers []Wanted) (wanted []want) {
	for _, c := range containers {
		spec, err := parse(c.Params)
		if err != nil { // it may quote a secret
			err = errors.New(plugin.Invalid(err)[0].Public())
		}
		w := want{source: sourceOf(spec), resource: c.Resource, pull: c.Pull, proven: c.Proven}
		if err = cmp.Or(c.Unreadable, err); err != nil {
			w.pull, w.obstacle = false, err.Error()
		}
		wanted = append(wanted, w)
		if former, err := cluster.ParseImage(c.InUse); err == nil && former != spec.Image {
			w.image, w.former = former, true
			wanted = append(wanted, w)
		}
	}
	return wanted
}

func (s *store) keep(ctx context.Context, wanted []want) (reports []cluster.ImageReport) {
	s.mu.Lock()
	changed, maxAge := !slices.Equal(wanted, s.wanted), routineAge
	if s.wanted = wanted; changed {
		maxAge = 0
	} else if slices.ContainsFunc(wanted, func(w want) bool { return s.find(w.image) == nil && (w.image.Local() || s.listErr != nil) }) {
		maxAge = missingAge
	}
	s.mu.Unlock()
	if len(wanted) == 0 && !changed {
		return nil
	}
	s.refresh(ctx, maxAge)
	for _, w := range wanted { // so that a start need not ask
		if id := s.knownID(w.image); id != "" {
			s.config(ctx, id)
		}
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.pulls, func(from source, p *pull) bool {
		needed := slices.ContainsFunc(wanted, func(w want) bool { return w.source == from && w.pull })
		if !needed && p.cancel != nil {
			p.cancel()
		}
		return !needed || p.cancel == nil && s.find(from.image) != nil
	})
	for _, w := range wanted {
		r := cluster.ImageReport{Resource: w.resource, Image: w.image.String(), Present: s.find(w.image) != nil}
		if !r.Present {
			s.maybePull(w)
			r.Problem = s.problem(w)
		}
		reports = append(reports, r)
	}
	s.maybeTag()
	return reports
}

// maybePull begins an attempt if one is due. The caller holds mu.
func (s *store) maybePull(w want) {
	if !w.pull || w.image.Local() || s.ctx.Err() != nil {
		return
	}
	p := s.pulls[w.source]
	if p == nil {
		p = &pull{}
		s.pulls[w.source] = p
	}
	if p.cancel != nil || time.Now().Before(p.next) {
		return
	}
	ctx, cancel := context.WithCancel(s.ctx)
	p.cancel = cancel
	s.working.Go(func() {
		defer cancel()
		err := s.download(ctx, w.source)
		s.mu.Lock()
		defer s.mu.Unlock()
		if err == nil {
			s.log.Info("an image was pulled", "image", w.image)
		} else if ctx.Err() == nil && (p.err == nil || p.err.Error() != err.Error()) {
			s.log.Warn("cannot pull an image", "image", w.image, "error", err)
		}
		p.pause = min(max(2*p.pause, firstRetry), lastRetry)
		p.cancel, p.err, p.next = nil, err, time.Now().Add(p.pause)
		select {
		case s.pullEnded <- struct{}{}:
		default:
		}
	})
}

func (s *store) download(ctx context.Context, from source) error {
	select {
	case s.turns <- struct{}{}:
		defer func() { <-s.turns }()
	case <-ctx.Done():
		return ctx.Err()
	}
	name := from.image.Name()
	if from.image.Digest != "" {
		name = from.image.Repository() + "@" + from.image.Digest
	}
	limited, cancel := context.WithTimeout(ctx, pullTime)
	defer cancel()
	if _, err := s.podman.output(limited, from.login, "pull", "--quiet", name); err != nil {
		return err
	}
	if s.refresh(ctx, 0); s.knownID(from.image) == "" {
		return errors.New("podman does not list the image that it has pulled")
	}
	return nil
}

// maybeTag brings the protecting tags up to date in the background, once for each list of the
// images. The caller holds mu.
func (s *store) maybeTag() {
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
			_, err = s.podman.local(s.ctx, commands[i]...)
		}
		if err != nil && s.ctx.Err() == nil {
			s.log.Warn("cannot protect an image from 'podman image prune'", "error", err)
		}
		s.refresh(s.ctx, 0)
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.tagging = false; err != nil {
			s.taggedAt = s.listedAt // not again before the next routine list
		}
	})
}

// retag returns the commands after which the current, previous and last good image of each container have
// our tags. Older images lose their names, so that 'podman image prune' removes them.
func retag(images []storedImage, wanted []want) (commands [][]string) {
	tags := map[string][]string{} // to add, by image ID
	var pulled, unused [][]string
	needed := map[string]bool{}
	for _, w := range wanted {
		tag := strings.TrimPrefix(nameOf(w.resource), "ha-")
		current, previous, good := currentImages+tag, previousImages+tag, goodImages+tag
		needed[current], needed[previous], needed[good] = true, true, true
		i := slices.IndexFunc(images, func(x storedImage) bool { return x.is(w.image) })
		if w.proven && !w.former && i >= 0 && !slices.Contains(images[i].Names, good) {
			commands = append(commands, []string{"tag", images[i].ID, good})
		}
		if w.former || i < 0 || slices.Contains(images[i].Names, current) {
			continue
		}
		k := slices.IndexFunc(images, func(x storedImage) bool { // the one in use: that with the tag may never have run
			return slices.ContainsFunc(wanted, func(o want) bool { return o.former && o.resource == w.resource && x.is(o.image) })
		})
		if k < 0 {
			k = slices.IndexFunc(images, func(x storedImage) bool { return slices.Contains(x.Names, current) })
		}
		if k >= 0 {
			commands = append(commands, []string{"tag", images[k].ID, previous})
		}
		id, byDigest := images[i].ID, w.image.Repository()+"@"+w.image.Digest
		if tags[id] == nil && slices.Contains(images[i].Names, byDigest) {
			pulled = append(pulled, []string{"untag", id, byDigest})
		}
		tags[id] = append(tags[id], current)
	}
	for _, id := range slices.Sorted(maps.Keys(tags)) {
		commands = append(commands, append([]string{"tag", id}, tags[id]...))
	}
	for _, x := range images {
		names := slices.DeleteFunc(slices.Clone(x.Names), func(name string) bool {
			return needed[name] || !strings.HasPrefix(name, currentImages) && !strings.HasPrefix(name, previousImages) && !strings.HasPrefix(name, goodImages)
		})
		if len(names) > 0 {
			unused = append(unused, append([]string{"untag", x.ID}, names...))
		}
	}
	return slices.Concat(commands, pulled, unused)
}
