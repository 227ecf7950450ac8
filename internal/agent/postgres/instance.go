package postgres

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/netip"
	"os"
	"slices"
	"sync"
	"sync/atomic"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/agent/postgres/certs"
	"linuxha/internal/agent/postgres/conf"
	"linuxha/internal/agent/postgres/datadir"
	"linuxha/internal/agent/postgres/layout"
	"linuxha/internal/agent/postgres/session"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/core/event"
	"linuxha/internal/host/spawn"
)

// state is on file while an instance is started, so that a restarted daemon does not disturb it.
type state struct {
	Boot string      `json:"boot"`
	Dir  datadir.Dir `json:"dir"`
	User string      `json:"user"`
	Tool spawn.ID    `json:"tool,omitzero"`  // the program that a job is running
	Task string      `json:"task,omitempty"` // what that is doing, if the next daemon can resume it

	Launches uint64 `json:"launches,omitempty"` // counts the servers
	Running  bool   `json:"running,omitempty"`  // a server was launched, and its end would be a failure
	Promoted bool   `json:"promoted,omitempty"` // that server may have been promoted
	Trial    trial  `json:"trial,omitzero"`     // a copy of the instance's, which outlasts a stop
	Lags     bool   `json:"lags,omitempty"`     // the replica is beyond max_lag
	role

	Environment string `json:"environment,omitempty"` // the digest of the server's configured variables
}

// role is what the orders have made of the current server.
type role struct {
	Epoch      uint64 `json:"epoch,omitempty"`
	Source     string `json:"source,omitempty"`
	Name       string `json:"name,omitempty"` // under which it follows
	Sealed     bool   `json:"sealed,omitempty"`
	SealedAt   uint64 `json:"sealed_at,omitempty"` // where replay has ended
	Standbys   string `json:"standbys,omitempty"`  // the enforced set, as a setting
	Enforced   uint64 `json:"enforced,omitempty"`
	EnforcedAt uint64 `json:"enforced_at,omitempty"`
	K          int    `json:"k,omitempty"` // no process of the server demands fewer confirmations
	// Mute is where the WAL ended when the server was sealed while it accepted no connections.
	Mute replication.Position `json:"mute,omitzero"`
}

// instance is one resource on this node.
type instance struct {
	agent *Agent
	name  string
	log   *slog.Logger

	files    sync.Mutex // guards the configuration files, and the next two fields
	issued   [][32]byte // the secrets behind the certificates on file
	password certs.Password
	accepted acceptance

	findings   findings
	keptLimits atomic.Pointer[keptLimits]
	audited    audited

	slotKeeper slotKeeper
	chores     chores
	losses     losses

	logReader chan struct{} // one at a time, so that they do not pile up on a hung disk
	cramped   atomic.Bool   // the last base backup has filled the disk

	vitals   vitals
	surveyor surveyor
	replay   replayWatch
	ports    ports

	launching sync.Mutex // held from the end of one server until the next one is running

	mu      sync.Mutex // guards the rest, and changes of the state
	idle    *session.Session
	job     *job
	failure jobFailure
	seen    observations
	disk    disk
	trial   trial
}

func (in *instance) state() state {
	s, _ := in.agent.states.Get(in.name)
	return s
}

var errStopped = errors.New("the instance is not started")

func (in *instance) update(change func(*state)) error {
	in.mu.Lock()
	defer in.mu.Unlock()
	s, started := in.agent.states.Get(in.name)
	if !started {
		return errStopped
	}
	change(&s)
	return in.agent.states.Put(in.name, s)
}

// database is an instance with the parameters of one call.
type database struct {
	*instance
	layout.Place
	config  conf.Server
	account spawn.Account
}

// invalid is an error in the parameters, which no other node could use either.
type invalid struct{ error }

func (e invalid) Unwrap() error { return e.error }

func (in *instance) database(ctx context.Context, op event.Operation) (database, error) {
	values := map[string]string{}
	for _, p := range op.Params {
		values[p.Name] = p.Value
	}
	params, bad := builtin.ParsePostgres(values)
	for _, name := range slices.Sorted(maps.Keys(bad)) {
		return database{}, invalid{plugin.BadParam(name, "%w", bad[name])}
	}
	name := builtin.PostgresName(cluster.ConfiguredID(op.Name))
	dir, account, err := owner(params.User)
	if err != nil && params.Bin == "" && !in.agent.layout.Installed() { // the package brings the user
		return database{}, layout.NotInstalled{}
	} else if err != nil {
		return database{}, plugin.BadParam("user", "%w", err)
	}
	host := in.agent.layout
	host.Native = in.agent.host.State().Database(cluster.ConfiguredID(op.Name)).NativeLayout
	place, err := host.Find(ctx, name, params, dir)
	if err != nil {
		return database{}, err
	}
	// A server stays where it is until the restart that a new location causes.
	if s := in.state(); s.Running && op.Action != "prepare" {
		place.Dir = s.Dir
	}
	params.Version = place.Version
	config := conf.Server{PostgresParams: params, Name: name, Listen: in.agent.listen, DataDir: place.Dir.Path, Dir: place.Dir.Aside()}
	return database{instance: in, Place: place, config: config, account: account}, nil
}

// owner returns a system user's account, and a data directory without a path.
func owner(name string) (datadir.Dir, spawn.Account, error) {
	account, err := spawn.LookUpAccount(name, "")
	if err != nil || account.Credential == nil {
		return datadir.Dir{}, account, fmt.Errorf("there is no user %q", name)
	}
	dir := datadir.Dir{UID: int(account.Credential.Uid), GID: int(account.Credential.Gid)}
	if dir.UID == os.Geteuid() {
		account.Credential = nil
	}
	return dir, account, nil
}

// addresses returns a node's own addresses. A virtual IP could lead to another server (R1).
func (in *instance) addresses(node string) ([]netip.Addr, error) {
	if daemon := in.agent.host.Daemon; daemon != nil {
		for _, m := range plugin.Members(daemon) {
			if m.Name == node && len(m.Links) > 0 {
				return m.Links, nil
			}
		}
	}
	return nil, fmt.Errorf("the address of node %s is unknown", node)
}

// changed has the copy inspected at once.
func (in *instance) changed() {
	in.agent.host.Notify(event.ReplicaChanged{Name: in.name})
}
