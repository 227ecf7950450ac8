package lab

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
)

// killMain kills the process that serves a TCP port of its host, as a crash of
// the service does: argv is its face and the port. It prints the pid.
func killMain(args []string) int {
	if len(args) != 2 {
		fmt.Fprintf(os.Stderr, "usage: %s PORT\n", faceKill)
		return 2
	}
	pid, err := serverOf(args[1])
	if err == nil {
		err = syscall.Kill(pid, syscall.SIGKILL)
	}
	if err != nil {
		fmt.Fprintf(os.Stderr, "%s: kill what serves port %s: %v\n", faceKill, args[1], err)
		return 1
	}
	fmt.Println(pid)
	return 0
}

// serverOf finds the process that listens on a TCP port.
func serverOf(port string) (pid int, err error) {
	number, err := strconv.ParseUint(port, 10, 16)
	if err != nil {
		return 0, err
	}
	sockets := map[string]bool{} // the link texts of descriptors of sockets that listen on the port
	for _, table := range []string{"/proc/net/tcp", "/proc/net/tcp6"} {
		text, err := os.ReadFile(table)
		if errors.Is(err, os.ErrNotExist) {
			continue
		}
		if err != nil {
			return 0, err
		}
		for line := range strings.Lines(string(text)) {
			const local, state, inode, listening = 1, 3, 9, "0A"
			fields := strings.Fields(line)
			if len(fields) > inode && fields[state] == listening && strings.HasSuffix(fields[local], fmt.Sprintf(":%04X", number)) {
				sockets["socket:["+fields[inode]+"]"] = true
			}
		}
	}
	descriptors, err := filepath.Glob("/proc/[0-9]*/fd/*")
	if err != nil {
		return 0, err
	}
	for _, path := range descriptors {
		if target, err := os.Readlink(path); err == nil && sockets[target] {
			return strconv.Atoi(strings.Split(path, "/")[2])
		}
	}
	return 0, errors.New("no process listens there")
}

// KillServer kills the process that listens on a TCP port of the host.
func (l *Lab) KillServer(ctx context.Context, host string, port uint16) error {
	_, stderr, err := l.output(ctx, Command{Host: host, Path: "/usr/sbin/ha", Args: []string{faceKill, fmt.Sprint(port)}})
	if err != nil {
		return fmt.Errorf("kill the server on %s: %w: %s", host, err, stderr)
	}
	return nil
}
