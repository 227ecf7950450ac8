package container

import (
	"encoding/json"
	"strings"
	"time"

	"linuxha/internal/agent/images"
	"linuxha/internal/cluster"
)

// The labels of a container that holds anonymous volumes. They are reported for as long as it exists.
const (
	instanceLabel = "linux-ha.saved-for"
	volumesLabel  = "linux-ha.saved-volumes"
)

// holderList is the result of listing those containers.
type holderList struct {
	conditions map[string]cluster.ResourceCondition // by resource
	at         time.Time
	none       bool // so there is no removal to notice
}

// Conditions implements plugin.Reporter.
func (a *Agent) Conditions() map[string]cluster.ResourceCondition {
	if list := a.holders.Load(); list != nil {
		return list.conditions
	}
	return nil
}

// followHolders lists them in the background if that is due.
func (a *Agent) followHolders() {
	if list := a.holders.Load(); (list == nil || !list.none && time.Since(list.at) > images.RoutineAge) && a.saveTurn.TryLock() {
		go func() {
			defer a.saveTurn.Unlock()
			a.listHolders()
		}()
	}
}

// listHolders keeps the former conditions if podman fails. The caller holds saveTurn.
func (a *Agent) listHolders() {
	var found []struct {
		Names  []string
		Labels map[string]string
	}
	out, err := a.podman.local(a.life, "ps", "--all", "--sort=names", "--filter=label="+instanceLabel, "--format=json")
	if err != nil || json.Unmarshal(out, &found) != nil {
		a.holders.Store(&holderList{conditions: a.Conditions(), at: time.Now()})
		return
	}
	const most = 5 // for a resource: a crash loop can leave any number, and conditions are replicated
	conditions, count := map[string]cluster.ResourceCondition{}, map[string]int{}
	for _, holder := range found {
		id := cluster.ConfiguredID(holder.Labels[instanceLabel])
		if count[id]++; count[id] <= most {
			conditions[id] = cluster.ResourceCondition{
				AnonymousVolumes: strings.TrimPrefix(conditions[id].AnonymousVolumes+", "+holder.Labels[volumesLabel], ", "),
				VolumeHolders:    strings.TrimSpace(conditions[id].VolumeHolders + " " + strings.Join(holder.Names, " ")),
			}
		}
	}
	a.holders.Store(&holderList{conditions: conditions, at: time.Now(), none: len(found) == 0})
}
