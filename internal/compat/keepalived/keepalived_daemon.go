package keepalived

import (
	"bytes"
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"

	"linuxha/internal/compat/keepalived/syntax"
	"linuxha/internal/config"
)

const (
	// usesDaemon matches a command that stops, signals or looks for keepalived, or reads its state.
	usesDaemon = `\b(systemctl|service|invoke-rc\.d|supervisorctl|monit|docker|killall|pkill|kill|pgrep|pidof|ps)\b([^;&|]|\|\s*grep)*[\s"'=]keepalived\b` +
		`|(init\.d|sbin|run)/keepalived($|[\s;"')])|keepalived\.(pid|data|stats|json|service)\b|^\s*\w+=["']?keepalived["']?\s*$`
	absolutePath = `(/[\w.@+-]+)+`

	maxScriptSize = 1 << 20
	maxScripts    = 100 // paths that are tried for one command
)

// reportDaemonUse reports a command that relies on keepalived itself. Many checks give the address up
// by stopping keepalived, and exit with 0.
func (h *host) reportDaemonUse(s *syntax.Statement, argv []string) {
	line := strings.Join(argv, " ")
	where, known := h.daemonUses[line]
	if !known {
		where = h.findDaemonUse(argv[0], line)
		h.daemonUses[line] = where
	}
	switch at := s.Position.String(); {
	case where != "" && s.Words[0] == "script":
		h.remark(config.ToMend, at, "%s stops or queries keepalived, which no longer moves the address; exit with 1 instead to give the address up", where)
	case where != "":
		h.remark(config.ToMend, at, "%s stops or queries keepalived, which will not be running; to give the address up, use a check that exits with 1", where)
	default:
		kind := config.SpelledOut
		if s.Words[0] == "script" { // the failover depends on it
			kind = config.ToDo
		}
		for i, word := range strings.Fields(line) {
			if i == 0 && path.IsAbs(word) || hasScriptSuffix(word) {
				if _, err := h.readScript(word); err != nil {
					h.remark(kind, word, "it cannot be read here; make sure that it does not stop or query keepalived")
				}
			}
		}
	}
}

func hasScriptSuffix(file string) bool {
	return slices.Contains([]string{".sh", ".py", ".pl"}, path.Ext(file))
}

// findDaemonUse searches a command line and the scripts that it leads to. It returns only the place,
// because a script may contain passwords.
func (h *host) findDaemonUse(program, line string) string {
	uses, paths := regexp.MustCompile(usesDaemon), regexp.MustCompile(absolutePath)
	if uses.MatchString(line) {
		return "the command"
	}
	files := paths.FindAllString(line, maxScripts)
	if !path.IsAbs(program) {
		for _, dir := range []string{"/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin"} {
			files = append(files, path.Join(dir, program))
		}
	}
	for i := 0; i < len(files); i++ {
		text, _ := h.readScript(files[i])
		if files[i] != program && !strings.HasPrefix(text, "#!") && !hasScriptSuffix(files[i]) {
			continue // a log or another data file
		}
		for n, line := range strings.Split(text, "\n") {
			if strings.HasPrefix(strings.TrimSpace(line), "#") {
				continue
			}
			if uses.MatchString(line) {
				return fmt.Sprintf("%s:%d", files[i], n+1)
			}
			for _, file := range paths.FindAllString(line, maxScripts-min(len(files), maxScripts)) {
				if !slices.Contains(files, file) {
					files = append(files, file)
				}
			}
		}
	}
	return ""
}

// readScript returns the text of a file, or "" if it is no script. The copy of another host's
// configuration has that host's scripts beside it.
func (h *host) readScript(file string) (string, error) {
	if rest, below := strings.CutPrefix(file, keepalivedDir+"/"); below {
		if _, err := fs.Stat(h.Root, path.Join(".", h.dir, rest)); err == nil {
			file = path.Join(h.dir, rest)
		}
	}
	file = path.Join(".", file)
	info, err := fs.Stat(h.Root, file)
	if err != nil || !info.Mode().IsRegular() || info.Size() == 0 || info.Size() > maxScriptSize { // a read of a FIFO or in /proc may block
		return "", err
	}
	text, err := fs.ReadFile(h.Root, file)
	if bytes.ContainsRune(text, 0) {
		return "", nil
	}
	return string(text), err
}
