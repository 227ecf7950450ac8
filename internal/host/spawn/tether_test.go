package spawn

import (
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"
	"time"
)

// A copy of the test plays the daemon. Its output ends only when the script's child is gone too.
func TestATetheredScriptDiesWithTheDaemon(t *testing.T) {
	if os.Getenv("PLAY_DAEMON") != "" {
		script := "(sleep 60; echo survived) & read -r go; echo crash; kill -9 $PPID; wait"
		job := Job{Args: []string{"sh", "-c", script}, Stdin: onceWaiting{}, Stdout: os.Stdout, Tethered: true}
		t.Fatal(Run(t.Context(), job))
	}
	daemon := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	daemon.Env = append(os.Environ(), "PLAY_DAEMON=1")
	if out, err := daemon.Output(); string(out) != "crash\n" {
		t.Errorf("%v: %s", err, out)
	}
}

// onceWaiting yields empty lines as soon as Run waits for its command.
type onceWaiting struct{}

func (onceWaiting) Read(p []byte) (int, error) {
	stacks := make([]byte, 1<<16)
	for !strings.Contains(string(stacks[:runtime.Stack(stacks, true)]), "(*Cmd).Wait") {
		time.Sleep(time.Millisecond)
	}
	return copy(p, "\n"), nil
}
