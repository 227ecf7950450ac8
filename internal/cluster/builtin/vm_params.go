package builtin

import (
	"fmt"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// VMParams are the parameters of ha:vm.
type VMParams struct {
	Definition      string // "": it is missing, or in a file that has not been read
	ShutdownTimeout time.Duration
	MigrationPause  time.Duration
	StallTimeout    time.Duration
	MigrationUnsafe bool

	// Err is the fault of the parameter Invalid, which then has its default: a stop must work anyway.
	Invalid string
	Err     error
}

// ParseVMParams reads the parameters of ha:vm.
func ParseVMParams(params []cluster.NVPair) (p VMParams) {
	text := func(name string) string {
		for _, given := range params {
			if given.Name == name && given.Value != "" {
				return given.Value
			}
		}
		return VM.Parameter(name).Default
	}
	duration := func(name string, least time.Duration) time.Duration {
		d, err := settings.ParseSeconds(text(name))
		if err == nil && d < least {
			err = fmt.Errorf("it must be at least %s", settings.DurationText(least))
		}
		if err != nil {
			p.Invalid, p.Err = name, err
			d, _ = settings.ParseSeconds(VM.Parameter(name).Default)
		}
		return d
	}
	p.Definition = text("definition")
	p.ShutdownTimeout = duration("shutdown_timeout", 0)
	p.MigrationPause = duration("migration_pause", time.Millisecond)
	p.StallTimeout = duration("migration_stall_timeout", time.Second)
	var ok bool
	if p.MigrationUnsafe, ok = settings.AgentBool(text("migration_unsafe")); !ok {
		p.Invalid, p.Err = "migration_unsafe", fmt.Errorf("%q is neither true nor false", text("migration_unsafe"))
	}
	return p
}
