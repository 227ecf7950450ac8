package postgres

import (
	"os"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"linuxha/internal/host/spawn"
)

// This file gives a server what its distribution's unit would.

// postmasterOOMScore is Debian's. The kernel charges the postmaster with the shared memory, and would
// otherwise prefer it to the process that has caused the shortage.
const postmasterOOMScore = -900

// withOOMReset adds the variable by which the postmaster's children return to the score 0.
func withOOMReset(variables []string) []string {
	const name = "PG_OOM_ADJUST_FILE="
	if slices.ContainsFunc(variables, func(v string) bool { return strings.HasPrefix(v, name) }) {
		return variables
	}
	return append(slices.Clip(variables), name+"/proc/self/oom_score_adj")
}

// protectPostmaster does without the score where that is not permitted, as in a container.
func (in *instance) protectPostmaster() {
	p := in.agent.servers.Latest(in.name)
	if p == nil {
		return
	}
	if err := spawn.SetOOMScore(strconv.Itoa(p.PID), in.agent.oomScore); err != nil {
		in.log.Debug("cannot protect the postmaster from the OOM killer", "error", err)
	}
}

const selinuxLabel = "security.selinux"

// labelLog creates a log with the SELinux type of PostgreSQL's logs. A confined server may not append
// to a file of the daemon's type, even through a descriptor that it has inherited.
func labelLog(path string) {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return // the start reports it
	}
	defer file.Close()
	label := make([]byte, 1024)
	size, err := unix.Fgetxattr(int(file.Fd()), selinuxLabel, label)
	if err != nil {
		return // the host has no SELinux
	}
	if parts := strings.SplitN(string(label[:size]), ":", 4); len(parts) >= 3 {
		parts[2] = "postgresql_log_t"
		unix.Fsetxattr(int(file.Fd()), selinuxLabel, []byte(strings.Join(parts, ":")), 0) // a policy without that type confines no server
	}
}
