package spawn

import "strings"

// IsForDaemon reports whether a NAME=VALUE of the environment is one that systemd means for the daemon
// alone. A program that inherited it could speak to systemd in the daemon's name.
func IsForDaemon(pair string) bool {
	switch name, _, _ := strings.Cut(pair, "="); name {
	case "NOTIFY_SOCKET", "WATCHDOG_USEC", "WATCHDOG_PID", "LISTEN_FDS", "LISTEN_PID", "LISTEN_FDNAMES", "INVOCATION_ID", "JOURNAL_STREAM", "MAINPID", "MANAGERPID":
		return true
	}
	return false
}
