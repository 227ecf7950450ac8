package disktest

import (
	"encoding/json"
	"os"
	"os/exec"

	"golang.org/x/sys/unix"

	"linuxha/internal/agent/postgres/datadir"
)

// The names under which this binary starts a worker, and is one.
const (
	starterName = "ha-disktest-start"
	workerName  = "ha-disktest"
)

// Every program that links this package can be its worker, test binaries too.
func init() {
	if len(os.Args) != 1 {
		return
	}
	switch os.Args[0] {
	case starterName:
		// The worker becomes a child of init: after a reload, the daemon would not reap it.
		if selfAs(workerName, os.Stdin).Start() != nil {
			os.Exit(1)
		}
		os.Exit(0)
	case workerName:
		os.WriteFile("/proc/self/comm", []byte(workerName), 0) // or ps shows "exe"
		serve(os.Stdin)
		os.Exit(0)
	}
}

// selfAs keeps the daemon's priority, so that a busy CPU does not look like a hung disk.
func selfAs(name string, socket *os.File) *exec.Cmd {
	cmd := exec.Command("/proc/self/exe")
	cmd.Args[0], cmd.Stdin, cmd.Dir, cmd.Env = name, socket, "/", []string{"GOMAXPROCS=1"}
	return cmd
}

// progress names the directory that the worker tests next. Without one it ends the test.
type progress struct{ Dir, Error string }

// serve is the worker. It returns when the daemon has closed the socket.
func serve(socket *os.File) {
	requests, replies := json.NewDecoder(socket), json.NewEncoder(socket)
	for dir := (datadir.Dir{}); requests.Decode(&dir) == nil; {
		var end progress
		if err := dir.TestWrites(func(dir string) { replies.Encode(progress{Dir: dir}) }); err != nil {
			end.Error = err.Error()
		}
		replies.Encode(end)
	}
}

// startWorker returns the daemon's end of a new worker's socket.
func startWorker() (*os.File, error) {
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}
	ours, theirs := os.NewFile(uintptr(pair[0]), workerName), os.NewFile(uintptr(pair[1]), workerName)
	defer theirs.Close()
	if err := selfAs(starterName, theirs).Run(); err != nil {
		ours.Close()
		return nil, err
	}
	return ours, nil
}
