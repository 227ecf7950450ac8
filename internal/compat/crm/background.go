package crm

import (
	"fmt"
	"os"
	"strconv"

	"linuxha/internal/host/spawn"
)

// inBackground in the environment marks the process that a tool has left behind.
const inBackground = "HA_TOOL_IN_BACKGROUND"

// background starts the tool once more, in a session of its own, and keeps its process id
// in a file. It reports whether it has: the caller then ends.
func (c *call) background(pidFile string) (started bool, err error) {
	if c.getenv(inBackground) != "" {
		return false, nil
	}
	cmd, err := spawn.SelfInBackground(c.args...)
	if err != nil {
		return false, err
	}
	cmd.Args[0] = c.name
	cmd.Env = append(os.Environ(), inBackground+"=1")
	if err := cmd.Start(); err != nil {
		return false, err
	}
	if err := os.WriteFile(pidFile, []byte(strconv.Itoa(cmd.Process.Pid)+"\n"), 0o644); err != nil {
		return false, fmt.Errorf("%w; stop process %d", err, cmd.Process.Pid)
	}
	return true, nil
}
