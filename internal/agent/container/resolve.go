package container

import (
	"context"
	"sync"
	"time"

	"linuxha/internal/agent/images"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/core/event"
)

const (
	// registryTime leaves time for an answer within the 10 s that a node has for a question.
	registryTime = 7 * time.Second
	maxLookups   = 8
)

func sourceOf(spec builtin.ContainerSpec) images.Source {
	login := images.Login{File: spec.AuthFile, Registry: spec.Image.Registry, User: spec.RegistryUser, Password: spec.RegistryPassword}
	return images.Source{Image: spec.Image, Login: login}
}

// resolveAll tells what the tags of containers stand for, in their registries or else on this node.
// It pulls nothing.
func (a *Agent) resolveAll(ctx context.Context, ops []event.Operation) (answers []cluster.ImageAnswer) {
	registries, cancel := context.WithTimeout(ctx, registryTime)
	defer cancel()
	resources := map[images.Source][]string{}
	for _, op := range ops {
		spec, err := parse(op.Params)
		if err == nil {
			err = a.podman.usable()
		}
		if err != nil {
			answers = append(answers, cluster.ImageAnswer{Resource: op.Resource, Problem: err.Error()})
			continue
		}
		resources[sourceOf(spec)] = append(resources[sourceOf(spec)], op.Resource)
	}
	var mu sync.Mutex
	var asking sync.WaitGroup
	turns := make(chan struct{}, maxLookups)
	for from, ids := range resources {
		asking.Go(func() {
			turns <- struct{}{}
			answer := a.resolve(ctx, registries, from)
			<-turns
			mu.Lock()
			defer mu.Unlock()
			for _, answer.Resource = range ids {
				answers = append(answers, answer)
			}
		})
	}
	asking.Wait()
	return answers
}

func (a *Agent) resolve(ctx, registries context.Context, from images.Source) (answer cluster.ImageAnswer) {
	answer.Problem = "no node has it"
	if !from.Image.Local() {
		digest, err := a.podman.lookUp(registries, from.Image, from.Login)
		if err == nil {
			return cluster.ImageAnswer{Digest: digest}
		}
		answer.Problem = err.Error()
	}
	// Its manifest's digest would not survive 'podman save' and 'podman load'; its ID does.
	if local, err := a.podman.inspect(ctx, from.Image.Name()); err == nil {
		answer.LocalID, answer.Created = "sha256:"+local.ID, local.Created
		if a.images.KnownID(cluster.Image{Digest: answer.LocalID}) == "" { // it was built just now, and Prepare comes next
			a.images.Refresh(ctx, 0)
		}
	}
	return answer
}
