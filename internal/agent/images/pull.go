package images

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"linuxha/internal/cluster"
)

const (
	maxPulls = 2
	pullTime = 30 * time.Minute
	// A failed pull is repeated after firstRetry, and then less often.
	firstRetry = 2 * time.Second
	lastRetry  = time.Minute
)

// Want is one image of a container.
type Want struct {
	Source
	Resource string
	Tag      string // unique to the container, and valid as the tag of an image
	Pull     bool   // this node may run the container
	Proven   bool   // the image has served for a while
	Former   bool   // it is needed only until a rollout ends
	Obstacle string // why it is not pulled: a parameter is unreadable or invalid
}

// pull is the attempts to get one image.
type pull struct {
	cancel context.CancelFunc // nil between two attempts
	err    error              // of the last attempt
	pause  time.Duration
	next   time.Time
}

// Keep starts the pulls that are due, ends those that are no longer wanted, and reports on the images in
// their order. It does not wait for a pull. One goroutine calls it every few seconds.
func (s *Store) Keep(ctx context.Context, wanted []Want) (reports []cluster.ImageReport) {
	s.mu.Lock()
	changed, maxAge := !slices.Equal(wanted, s.wanted), RoutineAge
	if s.wanted = wanted; changed {
		maxAge = 0
	} else if slices.ContainsFunc(wanted, func(w Want) bool { return s.find(w.Image) == nil && (w.Image.Local() || s.listErr != nil) }) {
		maxAge = missingAge
	}
	s.mu.Unlock()
	if len(wanted) == 0 && !changed {
		return nil
	}
	s.Refresh(ctx, maxAge)

	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.pulls, func(from Source, p *pull) bool {
		needed := slices.ContainsFunc(wanted, func(w Want) bool { return w.Source == from && w.Pull })
		if !needed && p.cancel != nil {
			p.cancel()
		}
		return !needed || p.cancel == nil && s.find(from.Image) != nil
	})
	for _, w := range wanted {
		r := cluster.ImageReport{Resource: w.Resource, Image: w.Image.String(), Present: s.find(w.Image) != nil}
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
func (s *Store) maybePull(w Want) {
	if !w.Pull || w.Image.Local() || s.ctx.Err() != nil {
		return
	}
	p := s.pulls[w.Source]
	if p == nil {
		p = &pull{}
		s.pulls[w.Source] = p
	}
	if p.cancel != nil || time.Now().Before(p.next) {
		return
	}
	ctx, cancel := context.WithCancel(s.ctx)
	p.cancel = cancel
	s.working.Go(func() {
		defer cancel()
		err := s.download(ctx, w.Source)
		s.mu.Lock()
		defer s.mu.Unlock()
		if err == nil {
			s.log.Info("an image was pulled", "image", w.Image)
		} else if ctx.Err() == nil && (p.err == nil || p.err.Error() != err.Error()) {
			s.log.Warn("cannot pull an image", "image", w.Image, "error", err)
		}
		p.pause = min(max(2*p.pause, firstRetry), lastRetry)
		p.cancel, p.err, p.next = nil, err, time.Now().Add(p.pause)
		select {
		case s.pullEnded <- struct{}{}:
		default:
		}
	})
}

func (s *Store) download(ctx context.Context, from Source) error {
	select {
	case s.turns <- struct{}{}:
		defer func() { <-s.turns }()
	case <-ctx.Done():
		return ctx.Err()
	}
	name := from.Image.Name()
	if from.Image.Digest != "" {
		name = from.Image.Repository() + "@" + from.Image.Digest
	}
	limited, cancel := context.WithTimeout(ctx, pullTime)
	defer cancel()
	if err := s.engine.Pull(limited, name, from.Login); err != nil {
		return err
	}
	if s.Refresh(ctx, 0); s.KnownID(from.Image) == "" {
		return errors.New(s.engine.Name() + " does not list the image that it has pulled")
	}
	return nil
}
