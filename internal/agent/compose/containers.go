package compose

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"
)

// The labels that Compose gives to containers and volumes.
const (
	projectLabel   = "com.docker.compose.project"
	directoryLabel = "com.docker.compose.project.working_dir"
	filesLabel     = "com.docker.compose.project.config_files"
	envFilesLabel  = "com.docker.compose.project.environment_file"
	serviceLabel   = "com.docker.compose.service"
	oneOffLabel    = "com.docker.compose.oneoff"
	hashLabel      = "com.docker.compose.config-hash"
	dependsLabel   = "com.docker.compose.depends_on"
	versionLabel   = "com.docker.compose.version"
	volumeLabel    = "com.docker.compose.volume"
)

// container is what the engine knows of one.
type container struct {
	ID      string
	Name    string
	Image   string // its ID
	Created time.Time
	Config  struct {
		Image  string // its name
		Env    []string
		Labels map[string]string
		Tty    bool
	}
	State struct {
		Status    string
		Running   bool // also while it is paused, or about to be restarted by its policy
		PID       int
		ExitCode  int
		OOMKilled bool
		Error     string // why the engine could not start it
		StartedAt time.Time
		Health    struct{ Status string }
	}
	HostConfig struct {
		NetworkMode   string
		RestartPolicy restartPolicy
	}
	Mounts          []mount
	NetworkSettings struct {
		Ports    map[string][]struct{ HostIP, HostPort string } // by PORT/PROTOCOL
		Networks map[string]struct{ IPAddress, Gateway netip.Addr }
	}
}

type mount struct {
	Type, Name, Source, Destination string
	RW                              bool
}

type restartPolicy struct {
	Name              string
	MaximumRetryCount int
}

var noRestart = restartPolicy{Name: "no"}

// parsePolicy reads the option restart of a service.
func parsePolicy(text string) restartPolicy {
	name, retries, _ := strings.Cut(text, ":")
	count, _ := strconv.Atoi(retries) // Most have none.
	return restartPolicy{cmp.Or(name, noRestart.Name), count}
}

func (c container) service() string { return c.Config.Labels[serviceLabel] }

// isOneOff reports whether the labels are those of 'docker compose run', or of a 'docker run' of an image that
// Compose has built. Such an image has the labels of its project and service.
func isOneOff(labels map[string]string) bool { return labels[oneOffLabel] != "False" }

func (c container) isOneOff() bool { return isOneOff(c.Config.Labels) }

func (c container) hasPolicy() bool { return parsePolicy(c.HostConfig.RestartPolicy.Name) != noRestart }

func isRunning(c container) bool { return c.State.Running }

// dependencies returns the services that it depended on when it was created.
func (c container) dependencies() (services []string) {
	for entry := range strings.SplitSeq(c.Config.Labels[dependsLabel], ",") {
		service, _, _ := strings.Cut(entry, ":")
		services = append(services, service)
	}
	return services
}

// listed is a container in the engine's list.
type listed struct {
	ID     string
	Names  []string
	Labels map[string]string
}

func (l listed) isCalled(name string) bool { return slices.Contains(l.Names, "/"+name) }

// list returns the containers that match a filter, also those that are stopped.
func (e engine) list(ctx context.Context, filter, value string) (found []listed, err error) {
	err = e.get(ctx, "/containers/json?all=1&"+filters(map[string][]string{filter: {value}}), &found)
	return found, err
}

// containers returns all of a project, by name.
func (e engine) containers(ctx context.Context, project string) ([]container, error) {
	found, err := e.list(ctx, "label", projectLabel+"="+project)
	if err != nil {
		return nil, err
	}
	var all []container
	for _, l := range found {
		var c container
		switch err := e.get(ctx, "/containers/"+l.ID+"/json", &c); {
		case isNotFound(err): // It was removed meanwhile.
		case err != nil:
			return nil, err
		default:
			c.Name = strings.TrimPrefix(c.Name, "/")
			all = append(all, c)
		}
	}
	slices.SortFunc(all, func(a, b container) int { return strings.Compare(a.Name, b.Name) })
	return all, nil
}

// tell has the engine start, stop, restart, unpause or update a container. One that is gone needs none of that.
func (e engine) tell(ctx context.Context, c container, verb string, question any) error {
	if err := e.do(ctx, http.MethodPost, "/containers/"+c.ID+"/"+verb, question); !isNotFound(err) {
		return err
	}
	return nil
}

func (e engine) setPolicy(ctx context.Context, c container, policy restartPolicy) error {
	ctx, cancel := context.WithTimeout(ctx, enginePatience)
	defer cancel()
	return e.tell(ctx, c, "update", map[string]any{"RestartPolicy": policy})
}

// resetPolicies keeps Docker from starting the containers by itself, as it would when a crashed host returns.
func (e engine) resetPolicies(ctx context.Context, containers []container) error {
	return each(containers, func(c container) error {
		if !c.hasPolicy() {
			return nil
		}
		return e.setPolicy(ctx, c, noRestart)
	})
}

// isBeingRemoved reports whether the engine still carries out an earlier request, which may have been interrupted.
func isBeingRemoved(err error) bool {
	return hasStatus(err, http.StatusConflict) && strings.Contains(err.Error(), "already in progress")
}

// remove kills and removes containers. Their volumes stay.
func (e engine) remove(ctx context.Context, containers []container) error {
	return each(containers, func(c container) error {
		err := e.do(ctx, http.MethodDelete, "/containers/"+c.ID+"?force=1", nil)
		if isBeingRemoved(err) {
			return e.tell(ctx, c, "wait?condition=removed", nil)
		}
		if !isNotFound(err) {
			return err
		}
		return nil
	})
}

// stop stops containers gracefully, each before those that it depends on.
func (e engine) stop(ctx context.Context, containers []container) error {
	for _, wave := range stopOrder(containers, isRunning) {
		if err := each(wave, func(c container) error { return e.tell(ctx, c, "stop", nil) }); err != nil {
			return err
		}
	}
	return nil
}

// stopOrder returns the chosen containers in groups that can stop at the same time. The others count too,
// because an application may depend on its database only through a migration that has finished.
func stopOrder(containers []container, isChosen func(container) bool) (waves [][]container) {
	for left := containers; len(left) > 0; {
		var wave, needed []container
		for _, c := range left {
			needsIt := func(other container) bool { return slices.Contains(other.dependencies(), c.service()) }
			if slices.ContainsFunc(left, needsIt) {
				needed = append(needed, c)
			} else {
				wave = append(wave, c)
			}
		}
		if wave == nil { // Containers of different definitions can form a cycle.
			wave, needed = needed, nil
		}
		left = needed
		if wave = slices.DeleteFunc(wave, func(c container) bool { return !isChosen(c) }); len(wave) > 0 {
			waves = append(waves, wave)
		}
	}
	return waves
}

// each calls a function for all containers at once, and returns one of its errors.
func each(containers []container, do func(container) error) error {
	var group errgroup.Group
	for _, c := range containers {
		group.Go(func() error { return do(c) })
	}
	return group.Wait()
}

// resume starts or unpauses some of a project's containers, each after those that it depends on. A proxy
// that started first would keep requests waiting for a name that does not resolve yet.
func (e engine) resume(ctx context.Context, all, chosen []container) (failure error) {
	isChosen := func(c container) bool {
		return slices.ContainsFunc(chosen, func(other container) bool { return other.ID == c.ID })
	}
	for _, wave := range slices.Backward(stopOrder(all, isChosen)) {
		failure = errors.Join(failure, each(wave, func(c container) error {
			if c.State.Status == "paused" {
				return e.tell(ctx, c, "unpause", nil)
			}
			return e.tell(ctx, c, "start", nil)
		}))
	}
	return failure
}
