package compose

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"linuxha/internal/agent/said"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/host/platform"
	"linuxha/internal/host/spawn"
)

// readTime is how long Compose may take to read a project.
const readTime = 2 * time.Minute

// mostOutput bounds what is kept of a command's output, in bytes.
const mostOutput = 16 << 20

// definition is a project as Compose resolves it. It has the values from .env, so only its digest is stored.
type definition struct {
	Services map[string]service
	Volumes  map[string]struct {
		Name       string
		DriverOpts map[string]string `json:"driver_opts"`
		Labels     map[string]string
	}
	Networks map[string]struct {
		Name     string
		External bool
	}
	Secrets, Configs map[string]struct{ File string }

	text   []byte // as Compose has printed it
	digest string
}

type service struct {
	Image       string
	Container   string `json:"container_name"`
	Networks    map[string]json.RawMessage
	Restart     string
	Profiles    []string
	Scale       *int
	Environment map[string]*string
	EnvFile     []envFile `json:"env_file"` // only without interpolation
	Ports       []json.RawMessage
	VolumesFrom []string `json:"volumes_from"`
	Healthcheck *struct{ Disable bool }
	DependsOn   map[string]struct{ Condition string } `json:"depends_on"`
	Deploy      struct {
		Replicas      *int
		RestartPolicy *struct{ Condition string } `json:"restart_policy"`
	}
	Volumes []struct {
		Type, Source, Target string
		ReadOnly             bool `json:"read_only"`
	}
}

// envFile is a path, or an object with one.
type envFile struct{ Path string }

func (f *envFile) UnmarshalJSON(text []byte) error {
	if json.Unmarshal(text, &f.Path) == nil {
		return nil
	}
	type object envFile
	return json.Unmarshal(text, (*object)(f))
}

// policy returns the one that Compose gives to the containers of the service.
func (s service) policy() restartPolicy {
	if s.Deploy.RestartPolicy == nil {
		return parsePolicy(s.Restart)
	}
	condition := s.Deploy.RestartPolicy.Condition
	return parsePolicy(cmp.Or(map[string]string{"none": "no", "any": "always", "": "always"}[condition], condition))
}

// replicas returns the number of its containers, which may be 0.
func (s service) replicas() int { return *cmp.Or(s.Scale, s.Deploy.Replicas, new(1)) }

// imageOf returns the name of a service's image. Compose names one that it builds after the service.
func (d *definition) imageOf(project, name string) string {
	return cmp.Or(d.Services[name].Image, project+"-"+name)
}

// isAwaited reports whether any service depends on another with a condition.
func (d *definition) isAwaited(name, condition string) bool {
	for _, s := range d.Services {
		if s.DependsOn[name].Condition == condition {
			return true
		}
	}
	return false
}

// rules returns what the supervision needs to know of each service.
func (d *definition) rules() map[string]rule {
	rules := map[string]rule{}
	for name, s := range d.Services {
		if s.replicas() == 0 {
			continue
		}
		policy := s.policy().Name
		staysDown := policy == noRestart.Name || policy == "on-failure"
		hasHealthCheck := s.Healthcheck != nil && !s.Healthcheck.Disable || d.isAwaited(name, "service_healthy")
		isServer := len(s.Ports) > 0 || hasHealthCheck
		isAwaited := d.isAwaited(name, "service_completed_successfully")
		isJob := isAwaited || staysDown && !isServer
		mayBeNeeded := !isAwaited && d.isAwaited(name, "service_started")
		rules[name] = rule{
			Awaited:   isAwaited,
			MayFinish: isJob,
			RunsOnce:  isJob && policy == noRestart.Name && !mayBeNeeded,
			After:     slices.Sorted(maps.Keys(s.DependsOn)),
		}
	}
	return rules
}

// readOnlyPaths returns the paths of the host that the containers only read.
func (d *definition) readOnlyPaths() (paths []string) {
	for _, s := range d.Services {
		for _, v := range s.Volumes {
			if v.Type == "bind" && v.ReadOnly {
				paths = append(paths, v.Source)
			}
		}
	}
	for _, entry := range slices.Concat(slices.Collect(maps.Values(d.Secrets)), slices.Collect(maps.Values(d.Configs))) {
		if entry.File != "" {
			paths = append(paths, entry.File)
		}
	}
	slices.Sort(paths)
	return slices.Compact(paths)
}

// docker runs that program. Its environment is the same on all nodes, because Compose reads variables from it.
// The error has the last lines of its output.
func (e engine) docker(ctx context.Context, directory string, input io.Reader, args ...string) ([]byte, error) {
	environment := []string{"PATH=" + os.Getenv("PATH"), "HOME=/root", "PWD=" + directory, "DOCKER_HOST=unix://" + e.socket}
	stdout, stderr := &spawn.Head{Limit: mostOutput}, &spawn.Tail{Limit: 4096}
	job := spawn.Job{Args: append([]string{"docker"}, args...), Env: environment, Dir: directory, Stdin: input, Stdout: stdout, Stderr: stderr}
	err := spawn.Run(ctx, job)
	if _, hasExited := errors.AsType[*exec.ExitError](err); hasExited && ctx.Err() == nil {
		return nil, commandError(stderr.Bytes())
	}
	if err != nil {
		return nil, fmt.Errorf("run docker: %w", cmp.Or(ctx.Err(), err))
	}
	return []byte(stdout.String()), nil
}

// commandError is the output of a command that has failed. It may quote any file of the project.
type commandError string

func (e commandError) Error() string {
	lines := strings.Split(strings.TrimSpace(string(e)), "\n")
	return said.Why(lines[len(lines)-1], "") // The earlier lines show its progress.
}

// compose runs a command of Compose for a project.
func (e engine) compose(ctx context.Context, spec builtin.ComposeSpec, args ...string) ([]byte, error) {
	return e.docker(ctx, spec.Directory, nil, composeArgs(spec, args...)...)
}

func composeArgs(spec builtin.ComposeSpec, args ...string) []string {
	common := []string{"compose", "--project-name=" + spec.Project, "--project-directory=" + spec.Directory}
	return slices.Concat(common, spec.Options, args)
}

// checkCompose fails unless this host has a version of Compose that the agent can use.
func (e engine) checkCompose(ctx context.Context) error {
	if _, err := exec.LookPath("docker"); err != nil {
		return errors.New("the program docker is not installed")
	}
	version, err := e.docker(ctx, "/", nil, "compose", "version", "--short")
	if _, hasFailed := errors.AsType[commandError](err); hasFailed {
		return errors.New("'docker compose' is not installed; Compose 1 (docker-compose) is not supported, so install the plugin of Compose 2")
	}
	return cmp.Or(err, platform.Compose.Check(string(version)))
}

// errInvalid stands for Compose's own message, which may quote a line of .env.
var errInvalid = errors.New("the Compose project is invalid; 'docker compose config' shows why")

// define asks Compose for a project.
func (e engine) define(ctx context.Context, spec builtin.ComposeSpec, options ...string) (*definition, error) {
	ctx, cancel := context.WithTimeout(ctx, readTime)
	defer cancel()
	if _, err := os.Stat(spec.Directory); err != nil {
		return nil, fmt.Errorf("the directory %s does not exist", spec.Directory)
	}
	text, err := e.compose(ctx, spec, append([]string{"config", "--format=json"}, options...)...)
	if _, hasFailed := errors.AsType[commandError](err); hasFailed {
		err = errInvalid
	}
	if err != nil {
		return nil, cmp.Or(e.checkCompose(ctx), err)
	}
	return parseDefinition(text, options != nil)
}

var errUnknownFormat = errors.New("'docker compose config' prints an unknown format")

// parseDefinition reads the output of 'docker compose config'. Without interpolation, an option of any type
// may still be the text of a variable.
func parseDefinition(text []byte, isUnresolved bool) (*definition, error) {
	d := &definition{text: text, digest: digest(text)}
	// Compose doubles each dollar sign, so that its output is a Compose file again.
	err := json.Unmarshal(bytes.ReplaceAll(text, []byte("$$"), []byte("$")), d)
	if _, isOtherType := errors.AsType[*json.UnmarshalTypeError](err); err != nil && !(isOtherType && isUnresolved) {
		return nil, errUnknownFormat
	}
	return d, nil
}

func digest(text []byte) string { return fmt.Sprintf("%.16x", sha256.Sum256(text)) }

// reading is the result of define, which stands until the project's files change.
type reading struct {
	definition *definition
	err        error
	stamp      string
	at         time.Time
}

// stampOf changes with the parameters, and with the files in the project's directory that Compose is likely
// to read. Other files are noticed by the age of a reading.
func stampOf(spec builtin.ComposeSpec) string {
	var paths []string
	entries, _ := os.ReadDir(spec.Directory) // define reports the error.
	for _, entry := range entries {
		if name := entry.Name(); strings.Contains(name, "env") || slices.Contains([]string{".yml", ".yaml"}, filepath.Ext(name)) {
			paths = append(paths, filepath.Join(spec.Directory, name))
		}
	}
	for _, option := range spec.Options {
		_, value, _ := strings.Cut(option, "=")
		paths = append(paths, value)
	}
	stamp := fmt.Sprint(spec)
	for _, path := range paths {
		var file unix.Stat_t
		if unix.Stat(path, &file) == nil && file.Mode&unix.S_IFMT == unix.S_IFREG {
			stamp += fmt.Sprint(path, file.Ino, file.Size, file.Ctim)
		}
	}
	return stamp
}
