// Package images keeps the images of containers on a node, for any engine: it knows which ones the node has,
// pulls those that are wanted in the background, and protects them from a prune by tags.
package images

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"linuxha/internal/cluster"
)

// How old the list of images may be. Reading it costs 0.1 s of CPU.
const (
	RoutineAge = 30 * time.Second // while nothing is missing
	FreshAge   = 3 * time.Second  // for Prepare
	missingAge = 5 * time.Second  // while an administrator may be loading an image
)

// Engine is the image storage of podman or Docker.
type Engine interface {
	Name() string // of its program
	List(context.Context) ([]Stored, error)
	Pull(ctx context.Context, name string, login Login) error
	Rename(context.Context, Naming) error
}

// Login is how an engine authenticates to a registry. With the zero value it uses its own auth file.
type Login struct{ File, Registry, User, Password string }

// Source is an image, and the means to get it.
type Source struct {
	Image cluster.Image
	Login Login
}

// Stored is an image in an engine's storage.
type Stored struct {
	ID          string
	Digest      string
	RepoDigests []string
	Names       []string
}

// is reports whether a reference means this image. A digest alone identifies it, whatever its names.
func (s Stored) is(image cluster.Image) bool {
	if image.Digest == "" {
		return slices.Contains(s.Names, image.Name()) || slices.Contains(s.Names, image.Name()+":latest")
	}
	return image.Digest == "sha256:"+s.ID || image.Digest == s.Digest ||
		slices.ContainsFunc(s.RepoDigests, func(name string) bool { return strings.HasSuffix(name, "@"+image.Digest) })
}

// Store knows which images this node has, and pulls those that are wanted.
type Store struct {
	engine Engine
	log    *slog.Logger

	ctx     context.Context // of the pulls
	cancel  context.CancelFunc
	working sync.WaitGroup
	turns   chan struct{} // limits the concurrent pulls
	reading chan struct{} // held while the engine lists the images

	pullEnded chan struct{}

	mu       sync.Mutex
	images   []Stored
	listedAt time.Time // when the last attempt to list them began
	listErr  error     // of that attempt
	wanted   []Want
	pulls    map[Source]*pull
	tagging  bool
	taggedAt time.Time // listedAt, when the tags were last compared
}

// NewStore starts nothing.
func NewStore(engine Engine, log *slog.Logger) *Store {
	s := &Store{engine: engine, log: log, turns: make(chan struct{}, maxPulls), reading: make(chan struct{}, 1), pullEnded: make(chan struct{}, 1), pulls: map[Source]*pull{}}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	return s
}

// PullEnded delivers a value after an attempt to pull an image.
func (s *Store) PullEnded() <-chan struct{} { return s.pullEnded }

// Close ends the pulls.
func (s *Store) Close() {
	s.mu.Lock()
	s.cancel()
	s.mu.Unlock()
	s.working.Wait()
}

// Refresh lists the images unless that was done within maxAge. The former list stays if the
// engine fails: a busy one is no reason to keep containers from this node.
func (s *Store) Refresh(ctx context.Context, maxAge time.Duration) {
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
	images, err := s.engine.List(ctx)
	if err != nil && ctx.Err() == nil { // it fails if an image is removed meanwhile
		images, err = s.engine.List(ctx)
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
func (s *Store) find(image cluster.Image) *Stored {
	if i := slices.IndexFunc(s.images, func(stored Stored) bool { return stored.is(image) }); i >= 0 {
		return &s.images[i]
	}
	return nil
}

// KnownID returns the ID of an image by the last list, or "".
func (s *Store) KnownID(image cluster.Image) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if stored := s.find(image); stored != nil {
		return stored.ID
	}
	return ""
}

// Obtain returns the ID of an image that a start needs now. The cluster starts a container only
// where its image is, but that may have been removed since the last list.
func (s *Store) Obtain(ctx context.Context, from Source) (string, error) {
	if s.Refresh(ctx, 0); s.KnownID(from.Image) == "" {
		if from.Image.Local() {
			return "", errors.New("it is in no registry")
		}
		if err := s.download(ctx, from); err != nil {
			return "", err
		}
	}
	return s.KnownID(from.Image), nil
}

// Lacks returns why a container's image is missing. It returns "" if the image is there, or if it
// is only proposed and would be pulled.
func (s *Store) Lacks(ctx context.Context, resource string, image cluster.Image) string {
	ctx, cancel := context.WithTimeout(ctx, FreshAge)
	defer cancel()
	s.Refresh(ctx, FreshAge)
	s.mu.Lock()
	defer s.mu.Unlock()
	i := slices.IndexFunc(s.wanted, func(w Want) bool { return w.Resource == resource && w.Image == image })
	switch {
	case s.listErr != nil:
		return s.problem(Want{})
	case s.find(image) != nil, s.listedAt.IsZero(), !image.Local() && (i < 0 || !s.wanted[i].Pull):
		return ""
	case i < 0:
		return s.problem(Want{Source: Source{Image: image}})
	}
	if why := s.problem(s.wanted[i]); why != "" {
		return why
	}
	return "the pull is still running"
}

// problem returns why an image is missing, or "" during the first attempt to pull it. The caller holds mu.
func (s *Store) problem(w Want) string {
	switch p := s.pulls[w.Source]; {
	case s.listErr != nil:
		return s.engine.Name() + " fails: " + s.listErr.Error()
	case w.Image.Local():
		return fmt.Sprintf("%s is in no registry: copy it with '%s save' and '%[2]s load'", cluster.ShortImage(w.Image.String()), s.engine.Name())
	case w.Obstacle != "":
		return w.Obstacle
	case !w.Pull:
		return "the resource is banned from this node"
	case p != nil && p.err != nil:
		return p.err.Error()
	}
	return ""
}
