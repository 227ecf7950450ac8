package keepalived

import (
	"io/fs"
	"path"
	"slices"
	"strings"

	"linuxha/internal/compat/keepalived/syntax"
	"linuxha/internal/compat/oldcalls"
	"linuxha/internal/config"
)

var (
	keepalivedProcesses = []string{"keepalived", "keepalived_vrrp", "keepalived_ipvs", "keepalived_bfd"}
	oldKeepalived       = oldcalls.Software{Daemons: strings.Join(keepalivedProcesses, "|"), Tools: `keepalived\.(data|stats|json)\b|org\.keepalived\.`}
)

// reportDaemonUse reports a command that relies on keepalived itself. Many checks give the address up
// by stopping keepalived, and exit with 0.
func (h *host) reportDaemonUse(s *syntax.Statement, argv []string) {
	line, at := strings.Join(argv, " "), s.Position.String()
	switch where := h.calls.Find(line); {
	case where != "" && s.Words[0] == "script":
		h.remark(config.ToMend, at, "%s stops or queries keepalived, which no longer moves the address; exit with 1 instead to give the address up", where)
	case where != "":
		h.remark(config.ToMend, at, "%s stops or queries keepalived, which will not be running; to give the address up, use a check that exits with 1", where)
	default:
		kind := config.SpelledOut
		if s.Words[0] == "script" { // the failover depends on it
			kind = config.ToDo
		}
		for _, file := range h.calls.Unreadable(line) {
			h.remark(kind, file, "it cannot be read here; make sure that it does not stop or query keepalived")
		}
	}
}

// isOwnProcess reports whether a tracked process is keepalived, which global_defs may have renamed.
func (h *host) isOwnProcess(command string) bool {
	renames := func(s *syntax.Statement) bool {
		return len(s.Words) > 1 && strings.HasSuffix(s.Words[0], "process_name") && s.Words[1] == command
	}
	for _, s := range h.top {
		if s.Words[0] == "global_defs" && slices.ContainsFunc(s.Block, renames) {
			return true
		}
	}
	program, _, _ := strings.Cut(command, " ")
	return slices.Contains(keepalivedProcesses, path.Base(program))
}

// scriptPath prefers the scripts beside the copy of another host's configuration.
func (h *host) scriptPath(file string) string {
	if rest, below := strings.CutPrefix(file, keepalivedDir+"/"); below {
		if _, err := fs.Stat(h.Root, path.Join(".", h.dir, rest)); err == nil {
			return path.Join(h.dir, rest)
		}
	}
	return file
}
