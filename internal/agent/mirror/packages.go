package mirror

import (
	"context"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/host/spawn"
)

// Each node of a volume reports the versions of the packages that own its services' programs. Only the primary
// sees which program a wrapper has started, so a node also reports the packages that its peer has named.

const (
	packagePause = time.Minute
	dpkgStatus   = "/var/lib/dpkg/status"
)

// packageVersions is what this node has found for one volume.
type packageVersions struct {
	mu       sync.Mutex
	versions map[string]string // nil before the first look
	upgraded time.Time         // when dpkg has last changed one of them

	// These belong to watchPackages. dpkg's search is slow, so it is repeated only when one of the first two changes.
	programs  []string
	installed time.Time
	owners    []string
}

func (p *packageVersions) get() map[string]string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.versions
}

func (p *packageVersions) lastUpgrade() time.Time {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.upgraded
}

func (in *instance) watchPackages(ctx context.Context) {
	var next time.Time
	for awaitTick(ctx) {
		status, err := os.Stat(dpkgStatus)
		if err != nil || time.Now().Before(next) || !hasSystemd() {
			continue
		}
		next = time.Now().Add(packagePause)
		limited, cancel := context.WithTimeout(ctx, commandTime)
		in.findPackages(limited, status.ModTime())
		cancel()
	}
}

func (in *instance) findPackages(ctx context.Context, installed time.Time) {
	state, p := in.host.State(), &in.packages
	programs, owners := in.programs(ctx, state), p.owners
	if !slices.Equal(programs, p.programs) || !installed.Equal(p.installed) {
		owners = parseOwners(askDpkg(ctx, []string{"--search"}, programs))
	}
	names := slices.Clone(owners)
	if primary := cluster.VolumeRecord(state, in.id).Primary; primary != in.host.Node {
		names = slices.AppendSeq(names, maps.Keys(cluster.PackagesOn(state.Member(primary), in.id)))
	}
	versions := parseVersions(names, askDpkg(ctx, []string{"--show", "--showformat=${Package} ${db:Status-Status} ${Version}\n"}, names))
	if ctx.Err() != nil { // An incomplete answer would read as missing packages.
		return
	}
	p.programs, p.installed, p.owners = programs, installed, owners
	p.mu.Lock()
	defer p.mu.Unlock()
	for name, former := range p.versions {
		if version, isKnown := versions[name]; isKnown && version != former {
			p.upgraded = installed
		}
	}
	p.versions = versions
}

// askDpkg ignores the exit code, which only says that one of the subjects is unknown.
func askDpkg(ctx context.Context, options, subjects []string) string {
	if len(subjects) == 0 {
		return ""
	}
	output := &spawn.Head{Limit: maxToolsOutput}
	_ = spawn.Run(ctx, spawn.Job{Args: slices.Concat([]string{"dpkg-query"}, options, []string{"--"}, subjects), Dir: "/", Stdout: output})
	return output.String()
}

// programs returns those of the units that need the volume, and of their parts.
func (in *instance) programs(ctx context.Context, state *cluster.State) []string {
	var units []string
	for _, id := range state.Config.Dependents()(in.id) {
		if agent, _ := state.Config.ParamsOf(state.Config.FindResource(id)); agent.Class == "systemd" {
			family, _ := in.host.UnitFamily(ctx, agent.Type) // A missing unit has a problem of its own.
			units = append(units, family...)
		}
	}
	if units == nil {
		return nil
	}
	shown, _ := run(ctx, nil, append([]string{"systemctl", "show", "--property=ExecStart,MainPID", "--"}, units...)...) // The next look tries again.
	return parsePrograms(shown, func(pid string) (string, error) { return os.Readlink("/proc/" + pid + "/exe") })
}

// parsePrograms returns each program also without /usr, because dpkg knows a file only by its path in the package.
func parsePrograms(shown string, programOf func(pid string) (string, error)) (programs []string) {
	for _, found := range regexp.MustCompile(`(?m)^ExecStart=\{ path=(/\S+) |^MainPID=(\d+)`).FindAllStringSubmatch(shown, -1) {
		program := found[1]
		if found[2] != "" {
			program, _ = programOf(found[2]) // A unit that does not run has none.
		}
		if program = strings.TrimSuffix(program, " (deleted)"); program != "" {
			plain := strings.TrimPrefix(program, "/usr")
			programs = append(programs, plain, "/usr"+plain)
		}
	}
	slices.Sort(programs)
	return slices.Compact(programs)
}

// parseOwners reads the lines "PACKAGE[:ARCHITECTURE]: PATH" of dpkg's search, and skips those about diversions.
func parseOwners(output string) (owners []string) {
	for _, found := range regexp.MustCompile(`(?m)^([a-z0-9][a-z0-9+.-]+)(?::\w+)?: /`).FindAllStringSubmatch(output, -1) {
		owners = append(owners, found[1])
	}
	slices.Sort(owners)
	return slices.Compact(owners)
}

// parseVersions gives a package that is not installed an empty version.
func parseVersions(names []string, output string) map[string]string {
	versions := map[string]string{}
	for _, name := range names {
		versions[name] = ""
	}
	for line := range strings.Lines(output) {
		if words := strings.Fields(line); len(words) == 3 && words[1] != "config-files" {
			versions[words[0]] = words[2]
		}
	}
	return versions
}
