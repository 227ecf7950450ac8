package container

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"time"

	"linuxha/internal/cluster"
)

// How old the list of images may be. Reading it costs 0.1 s of CPU.
const (
	routineAge = 30 * time.Second // while nothing is missing
	freshAge   = 3 * time.Second  // for Prepare
	missingAge = 5 * time.Second  // while an administrator may be loading an image
)

// store knows which images this node has, and pulls those that are wanted.
type store struct {
	podman podman
	log    *slog.Logger

	ctx     context.Context // of the pulls
	cancel  context.CancelFunc
	working sync.WaitGroup
	turns   chan struct{} // limits the concurrent pulls
	reading chan struct{} // held while podman lists the images
	configs sync.Map      // an imageConfig by image ID

	pullEnded chan struct{}

	mu       sync.Mutex
	images   []storedImage
	listedAt time.Time // when the last attempt to list them began
	listErr  error     // of that attempt
	wanted   []want
	pulls    map[source]*pull
	tagging  bool
	taggedAt time.Time // listedAt, when the tags were last compared
}

func newStore(p podman, log *slog.Logger) *store {
	s := &store{podman: p, log: log, turns: make(chan struct{}, maxPulls), reading: make(chan struct{}, 1), pullEnded: make(chan struct{}, 1), pulls: map[source]*pull{}}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	return s
}

func (s *store) close() {
	s.mu.Lock()
	s.cancel()
	s.mu.Unlock()
	s.working.Wait()
}

// refresh lists the images unless that was done within maxAge. The former list stays if podman
// fails: a busy engine is no reason to keep containers from this node.
func (s *store) refresh(ctx context.Context, maxAge time.Duration) {
	since := time.Now().Add(-maxAge)
	select {
	case s.reading <- struct{}{}:
		defer func() { <-s.reading }()
	case <-ctx.Done():
		return
	}
	s.mu.Lock()
	fresh := s.listedAt.After(since)
	s.mu.Unlock()
	if fresh {
		return
	}
	began := time.Now()
	images, err := s.podman.list(ctx)
	if err != nil && ctx.Err() == nil { // it fails if an image is removed meanwhile
		images, err = s.podman.list(ctx)
	}
	if ctx.Err() != nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.listedAt, s.listErr = began, err; err == nil {
		s.images = images
	}
}

// find returns an image by the last list, or nil. The caller holds mu.
func (s *store) find(image cluster.Image) *storedImage {
	if i := slices.IndexFunc(s.images, func(stored storedImage) bool { return stored.is(image) }); i >= 0 {
		return &s.images[i]
	}
	return nil
}

func (s *store) knownID(image cluster.Image) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if stored := s.find(image); stored != nil {
		return stored.ID
	}
	return ""
}

// obtain returns the ID of an image that a start needs now. The cluster starts a container only
// where its image is, but that may have been removed since the last list.
func (s *store) obtain(ctx context.Context, from source) (string, error) {
	if s.refresh(ctx, 0); s.knownID(from.image) == "" {
		if from.image.Local() {
			return "", errors.New("it is in no registry")
		}
		if err := s.download(ctx, from); err != nil {
			return "", err
		}
	}
	return s.knownID(from.image), nil
}

// config returns that of a stored image. It asks podman once.
func (s *store) config(ctx context.Context, id string) (imageConfig, error) {
	if config, known := s.configs.Load(id); known {
		return config.(imageConfig), nil
	}
	d, err := s.podman.inspect(ctx, id)
	if err == nil {
		s.configs.Store(id, d.Config)
	}
	return d.Config, err
}

// lacks returns why a container's image is missing. It returns "" if the image is there, or if it
// is only proposed and would be pulled.
func (s *store) lacks(ctx context.Context, resource string, image cluster.Image) string {
	ctx, cancel := context.WithTimeout(ctx, freshAge)
	defer cancel()
	s.refresh(ctx, freshAge)
	s.mu.Lock()
	defer s.mu.Unlock()
	i := slices.IndexFunc(s.wanted, func(w want) bool { return w.resource == resource && w.image == image })
	switch {
	case s.listErr != nil:
		return s.problem(want{})
	case s.find(image) != nil, s.listedAt.IsZero(), !image.Local() && (i < 0 || !s.wanted[i].pull):
		return ""
	case i < 0:
		return s.problem(want{source: source{image: image}})
	}
	if why := s.problem(s.wanted[i]); why != "" {
		return why
	}
	return "the pull is still running"
}

// problem returns why an image is missing, or "" during the first attempt to pull it. The caller holds mu.
func (s *store) problem(w want) string {
	switch p := s.pulls[w.source]; {
	case s.listErr != nil:
		return "podman fails: " + s.listErr.Error()
	case w.image.Local():
		return cluster.ShortImage(w.image.String()) + " is in no registry: copy it with 'podman save' and 'podman load'"
	case w.obstacle != "":
		return w.obstacle
	case !w.pull:
		return "the resource is banned from this node"
	case p != nil && p.err != nil:
		return p.err.Error()
	}
	return ""
}
