package systemd

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"linuxha/internal/driver/sockets"
)

// The guards, the stop and the search for data all take a unit's cgroups for the whole service. This file
// finds the evidence that they are not.

// Outside is the part of a running service that its units do not contain.
type Outside struct {
	// Engine is the container engine that runs the service, if one does.
	Engine string
	// Listeners describes each of its ports that another program serves.
	Listeners []string
}

const (
	docker     = "Docker"
	podman     = "Podman"
	containerd = "containerd"
)

// engineClients are the programs that have an engine run containers.
var engineClients = map[string]string{"docker": docker, "docker-compose": docker, "podman": podman, "podman-compose": podman, "nerdctl": containerd}

// engineProxies are the programs that listen on the ports which a container publishes.
var engineProxies = map[string]string{"docker-proxy": docker, "dockerd": docker, "conmon": podman, "rootlessport": podman}

// containerGroup matches the cgroup of a container, with the systemd driver or without it. It does not
// match the units of a host that is itself a container.
var containerGroup = regexp.MustCompile(`/(docker|libpod|nerdctl)[-/][0-9a-f]{64}(\.scope)?(/container)?$`)

var engineOfGroup = map[string]string{"docker": docker, "libpod": podman, "nerdctl": containerd}

// Outside inspects a running unit. ports are the TCP ports at which its health checks reach it.
func (a *Agent) Outside(ctx context.Context, name string, ports []uint16) (o Outside, err error) {
	s, err := a.withParts(ctx, Unit(name))
	if err != nil {
		return o, err
	}
	for _, m := range s {
		if engine := m.engine(); engine != "" {
			return Outside{Engine: engine}, nil
		}
	}
	if len(ports) == 0 {
		return o, nil
	}
	family, err := a.family(ctx, s)
	if err != nil {
		return o, err
	}
	own, _, err := service(family).listeners()
	if err != nil {
		return o, err
	}
	foreign := slices.Clone(ports)
	for _, l := range own {
		foreign = slices.DeleteFunc(foreign, func(port uint16) bool { return port == l.Port() })
	}
	listeners, err := listenersAt(foreign)
	for _, l := range listeners {
		switch {
		case a.o.IsResource != nil && a.o.IsResource(l.unit()): // That resource has its own inspection.
		case l.engine() != "" && len(own) == 0: // Beside a server of the unit's own, a container is a back end.
			return Outside{Engine: l.engine()}, nil
		default:
			o.Listeners = append(o.Listeners, l.String())
		}
	}
	return o, err
}

// engine returns the container engine to which a unit hands its work, or "".
func (m member) engine() string {
	if m.isTask() {
		return ""
	}
	for program := range entries(m.properties["ExecStart"], 2) {
		if engine := engineClients[filepath.Base(program)]; engine != "" {
			return engine
		}
	}
	// A script that needs Docker, and leaves no process behind, has started containers.
	needsDocker := slices.Contains(names(m.properties, "Requires", "BindsTo", "Wants"), "docker.service")
	if needsDocker && m.isEmptyWrapper() && m.partNames() == nil {
		return docker
	}
	return ""
}

// listener is a process that accepts connections.
type listener struct {
	port           uint16
	program, group string
}

// unit returns the innermost unit that contains the process, or "".
func (l listener) unit() string {
	for _, name := range slices.Backward(strings.Split(l.group, "/")) {
		if kind := filepath.Ext(name); kind == ".service" || kind == ".scope" {
			return name
		}
	}
	return ""
}

// engine returns the container engine for which the process listens, or "".
func (l listener) engine() string {
	if match := containerGroup.FindStringSubmatch(l.group); match != nil {
		return engineOfGroup[match[1]]
	}
	return engineProxies[l.program]
}

func (l listener) String() string {
	text := fmt.Sprintf("port %d is served by %q", l.port, l.program)
	if unit := l.unit(); unit != "" {
		text += fmt.Sprintf(" in %.100q", unit)
	}
	return text
}

// listenersAt returns one process for each of the TCP ports that has one. The kernel's own servers, such
// as that of NFS, have none.
func listenersAt(ports []uint16) (found []listener, err error) {
	if len(ports) == 0 {
		return nil, nil
	}
	portOf := map[string]uint16{} // by inode
	_, err = sockets.Listeners(func(s sockets.Socket) bool {
		if slices.Contains(ports, s.Local.Port()) {
			portOf[fmt.Sprint(s.Inode)] = s.Local.Port()
		}
		return false
	})
	if err != nil || len(portOf) == 0 {
		return nil, err
	}
	processes, err := os.ReadDir("/proc")
	// systemd comes last, because it also holds the sockets that it has passed to a server.
	for _, process := range slices.Backward(processes) {
		pid, notProcess := strconv.Atoi(process.Name())
		if notProcess != nil {
			continue
		}
		for _, inode := range socketsOfProcess(pid) {
			port, listens := portOf[inode]
			if listens && !slices.ContainsFunc(found, func(l listener) bool { return l.port == port }) {
				found = append(found, describeListener(pid, port))
			}
		}
	}
	slices.SortFunc(found, func(a, b listener) int { return cmp.Compare(a.port, b.port) })
	return found, err
}

func describeListener(pid int, port uint16) listener {
	// Both files are empty if the process has just ended.
	program, _ := os.ReadFile(fmt.Sprintf("/proc/%d/comm", pid))
	groups, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cgroup", pid))
	lines := strings.Split(strings.TrimSpace(string(groups)), "\n")
	return listener{port: port, program: strings.TrimSpace(string(program)), group: lines[len(lines)-1]}
}
