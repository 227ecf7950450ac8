package container

import (
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"time"

	"linuxha/internal/core/event"
)

// A container has anonymous volumes if version 0.5 started it, or if its options ask for them. podman
// deletes them when it exits, unless another container refers to them. So the agent creates such a
// container, which never runs.

// savePatience is how long a stop waits for that. It must also work while podman hangs.
const savePatience = 5 * time.Second

var anonymousName = regexp.MustCompile(`^[0-9a-f]{64}$`)

// saving is one attempt to save the anonymous volumes of a running container.
type saving struct {
	done chan struct{}
}

// saveVolumes begins that, once for each container. The channel is closed at its end.
func (a *Agent) saveVolumes(instance string) <-chan struct{} {
	entry, begun := a.savings.LoadOrStore(instance, &saving{done: make(chan struct{})})
	s := entry.(*saving)
	if !begun {
		go func() {
			defer close(s.done)
			a.saveTurn.Lock() // a restarted daemon finds all containers at once
			defer a.saveTurn.Unlock()
			if volumes, err := a.podman.holdAnonymous(a.life, instance); err != nil {
				a.log.Warn("cannot check a container for anonymous volumes", "resource", instance, "error", err)
				a.savings.CompareAndDelete(instance, s) // the next monitor tries again
			} else if volumes != "" {
				a.listHolders()
				a.log.Warn("a container has anonymous volumes; they are kept, but its next start does not use them", "resource", instance, "volumes", volumes)
			}
		}()
	}
	return s.done
}

// needsNoSaving notes that a container has no anonymous volumes.
func (a *Agent) needsNoSaving(instance string) {
	s := &saving{done: make(chan struct{})}
	close(s.done)
	a.savings.Store(instance, s)
}

func (a *Agent) saveBeforeStop(op event.Operation) {
	if a.runs(op.Name) {
		select {
		case <-a.saveVolumes(op.Name):
		case <-time.After(min(savePatience, op.Timeout/4)):
		}
	}
}

// holdAnonymous creates the container that refers to another's anonymous volumes, and lists them.
func (p podman) holdAnonymous(ctx context.Context, instance string) (string, error) {
	name := nameOf(instance)
	out, err := p.local(ctx, "container", "inspect", name)
	if err != nil {
		return "", err
	}
	var found []struct {
		ID, Image string
		Mounts    []struct{ Name, Source, Destination string }
	}
	if err := json.Unmarshal(out, &found); err != nil || len(found) != 1 {
		return "", fmt.Errorf("podman container inspect %s has an unknown format", name)
	}
	holder := fmt.Sprintf("%s-saved-%.12s", name, found[0].ID)
	args := []string{"create", "--name=" + holder, "--pull=never", "--network=none", "--image-volume=ignore", "--no-healthcheck", "--entrypoint=/never-started"}
	var volumes []string
	for _, m := range found[0].Mounts {
		if anonymousName.MatchString(m.Name) {
			args = append(args, "--volume="+m.Name+":"+m.Destination)
			volumes = append(volumes, m.Destination+" in "+m.Source)
		}
	}
	if volumes == nil {
		return "", nil
	}
	list := strings.Join(volumes, ", ")
	if _, absent := p.local(ctx, "container", "exists", holder); absent != nil {
		_, err = p.local(ctx, append(args, "--label="+instanceLabel+"="+instance, "--label="+volumesLabel+"="+list, found[0].Image)...)
	}
	return list, err
}
