package reboot

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"linuxha/internal/host/spawn"
)

const (
	hookFile   = "etc/ha/hooks/update"
	logFile    = "var/lib/ha/update.log" // on Ubuntu, group syslog can plant files in /var/log
	recordFile = "run/ha/update.json"
	statusFile = "run/ha/update.status"
)

// record identifies the newest run of the hook. It is a file, because the hook may upgrade ha and
// so restart the daemon.
type record struct {
	Run     uint64   `json:"run"`
	Process spawn.ID `json:"process"`
}

func (h Host) lastRun() (r record) {
	if data, err := os.ReadFile(h.path(recordFile)); err != nil || json.Unmarshal(data, &r) != nil {
		return record{} // a hook begins only after its record is complete
	}
	return r
}

// CheckHook returns why the update hook cannot be run.
func (h Host) CheckHook() error {
	hook := h.path(hookFile)
	if err := spawn.CheckDirect(hook); err != nil {
		return fmt.Errorf("no usable update hook: %w; see 'ha cluster reboot --help'", err)
	}
	_, err := h.resolveTrusted(hook)
	return err
}

// resolveTrusted follows a path as the kernel does, and fails if another user could change any step
// of it. Checking only its end would let the owner of a link on the way choose among root's programs.
func (h Host) resolveTrusted(path string) (string, error) {
	dir, name := filepath.Split(strings.TrimRight(path, "/"))
	if dir == "" || dir+name == h.Root {
		return path, nil
	}
	dir, err := h.resolveTrusted(dir)
	if err != nil {
		return "", err
	}
	path = filepath.Join(dir, name)
	if target, err := os.Readlink(path); err == nil {
		if !filepath.IsAbs(target) {
			target = dir + "/" + target // Join would drop a link before ".."
		}
		return h.resolveTrusted(target)
	}
	info, err := os.Lstat(path)
	if err != nil {
		return "", err
	}
	if info.Mode()&0o022 != 0 || int(info.Sys().(*syscall.Stat_t).Uid) != os.Geteuid() {
		return "", fmt.Errorf("for the update hook, %s must belong to root, and be writable only by root", path)
	}
	return path, nil
}

// Updating reports whether a hook may be running.
func (h Host) Updating() bool {
	last := h.lastRun()
	if last.Run == 0 {
		return false
	}
	p, err := spawn.Find(last.Process, h.Boot)
	if p == nil {
		last.Process.Collect()
		return err != nil
	}
	defer p.Forget()
	return p.Alive()
}

// Update starts the hook once for each value of run, and returns its state without waiting. The hook
// is never killed, since that could leave packages half installed. Its output may have secrets, and
// stays on the host.
func (h Host) Update(run uint64) (running bool, err error) {
	if h.Updating() {
		return true, nil
	}
	if h.lastRun().Run != run {
		err := h.startHook(run)
		return err == nil, err
	}
	data, _ := os.ReadFile(h.path(statusFile))
	switch status := strings.TrimSpace(string(data)); status {
	case "0":
		return false, nil
	case "":
		return false, fmt.Errorf("the update hook was killed; see %s there", h.path(logFile))
	default:
		return false, fmt.Errorf("the update hook exited with %s; see %s there", status, h.path(logFile))
	}
}

func (h Host) startHook(run uint64) error {
	if err := h.CheckHook(); err != nil {
		return err
	}
	if err := os.WriteFile(h.path(statusFile), nil, 0o600); err != nil {
		return err
	}
	log, err := os.OpenFile(h.path(logFile), os.O_WRONLY|os.O_CREATE|os.O_APPEND|syscall.O_NOFOLLOW, 0o600)
	if err != nil {
		return err
	}
	defer log.Close()
	_, err = spawn.Start(spawn.Program{
		Args: []string{"/bin/sh", "-c", `date "+--- %F %T"; "$0"; echo $? >"$1"`, h.path(hookFile), h.path(statusFile)},
		Env:  []string{"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME=/root"},
		Dir:  "/", Output: log,
	}, h.Boot, func(id spawn.ID) error {
		data, _ := json.Marshal(record{run, id}) // plain data never fails
		return os.WriteFile(h.path(recordFile), data, 0o600)
	})
	return err
}
