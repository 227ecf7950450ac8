// Package sandbox boots a second systemd from a host's own files, and runs a task in it. The sandbox has no
// network and no disks, and its changes stay in memory. That prevents accidents, and confines no hostile program.
//
// A sandbox has three stages, which are processes of this binary. The host's systemd runs the supervisor as a
// transient unit, and kills all of that unit when it exits. The supervisor starts init in new namespaces. init
// builds the root, starts the guest, which carries out the task, and becomes systemd.
package sandbox

import (
	"bufio"
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"syscall"

	"linuxha/internal/host/spawn"
)

// The stages, as the last argument of their processes.
const (
	stageSupervisor = "supervisor"
	stageInit       = "init"
	stageGuest      = "guest"
)

const (
	// resultFile is the descriptor on which the guest writes its result.
	resultFile = 3
	maxResult  = 256 << 10
	self       = "/proc/self/exe"
)

// Spec describes a sandbox.
type Spec struct {
	// Device has an ext4 file system, which the sandbox may change. It is mounted at MountPoint.
	Device, MountPoint string
	// Directories are bound from the same paths below MountPoint.
	Directories []string
	// Omitted are mount points of the host that the sandbox must not keep busy.
	Omitted []string
	// Masked are units that must not start.
	Masked []string
	// Addresses are put on the loopback interface.
	Addresses []netip.Addr
	Task      json.RawMessage
}

// unitProperties give the host's own services precedence, and let the sandbox end at once.
var unitProperties = []string{
	"Delegate=yes", "KillSignal=SIGKILL", "CPUWeight=50", "IOWeight=50", "MemoryMax=75%", "OOMScoreAdjust=1000", "TasksMax=infinity",
}

// Run boots a sandbox, and returns the result of its task. command is this binary with the arguments that lead to
// Main. The sandbox ends with ctx, and with the calling process.
func Run(ctx context.Context, command []string, spec Spec) (result []byte, err error) {
	tether, holder, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer tether.Close()
	defer holder.Close()
	stop := context.AfterFunc(ctx, func() { holder.Close() })
	defer stop()
	go json.NewEncoder(holder).Encode(spec) // The supervisor reports an incomplete one.

	args := []string{"systemd-run", "--quiet", "--pipe", "--collect", "--unit=ha-sandbox-" + rand.Text()[:8], "--description=Sandbox of ha"}
	for _, property := range unitProperties {
		args = append(args, "--property="+property)
	}
	stdout, stderr := &spawn.Head{Limit: maxResult}, &spawn.Head{Limit: 1 << 10}
	job := spawn.Job{Args: slices.Concat(args, command, []string{stageSupervisor}), Dir: "/", Stdin: tether, Stdout: stdout, Stderr: stderr}
	if err := spawn.Run(ctx, job); err != nil {
		return nil, fmt.Errorf("the sandbox has failed (%w): %s", err, strings.Join(strings.Fields(stderr.String()), " "))
	}
	return []byte(stdout.String()), nil
}

// Main runs the stage that the process's last argument names. In the guest, it calls carryOut with Spec.Task
// once systemd runs, and passes the result on as JSON.
func Main(carryOut func(task []byte) any) error {
	input := bufio.NewReader(os.Stdin)
	line, err := input.ReadBytes('\n')
	var spec Spec
	if err != nil || json.Unmarshal(line, &spec) != nil {
		return errors.New("only the daemon starts a sandbox")
	}
	switch stage := os.Args[len(os.Args)-1]; {
	case stage == stageSupervisor:
		return supervise(line, input)
	case stage == stageInit && os.Getpid() == 1:
		return boot(spec, line)
	case stage == stageGuest && os.Getppid() == 1:
		syscall.CloseOnExec(resultFile)
		AwaitSystemd()
		return json.NewEncoder(os.NewFile(resultFile, "result")).Encode(carryOut(spec.Task))
	}
	return errors.New("only the daemon starts a sandbox")
}

// nextStage returns the command for another stage of the same sandbox.
func nextStage(stage string, spec io.Reader, result *os.File) *exec.Cmd {
	args := append(slices.Clone(os.Args[:len(os.Args)-1]), stage)
	return &exec.Cmd{Path: self, Args: args, Stdin: spec, Stderr: os.Stderr, ExtraFiles: []*os.File{result}}
}

// supervise returns when the guest has ended, or the daemon has closed the tether.
func supervise(spec []byte, tether io.Reader) error {
	results, result, err := os.Pipe()
	if err != nil {
		return err
	}
	runtime.LockOSThread() // The signal follows the end of this thread.
	init := nextStage(stageInit, bytes.NewReader(spec), result)
	init.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags: syscall.CLONE_NEWNS | syscall.CLONE_NEWPID | syscall.CLONE_NEWNET | syscall.CLONE_NEWIPC | syscall.CLONE_NEWUTS,
		Pdeathsig:  syscall.SIGKILL,
	}
	if err := init.Start(); err != nil {
		return fmt.Errorf("create the namespaces: %w", err)
	}
	result.Close()

	ended := make(chan error, 2)
	go func() {
		_, _ = io.Copy(io.Discard, tether) // An error also means that the daemon has let go.
		ended <- errors.New("the daemon has ended the sandbox")
	}()
	go func() {
		size, err := io.Copy(os.Stdout, results)
		if err == nil && size == 0 {
			err = errors.New("it has ended without a result")
		}
		ended <- err
	}()
	return <-ended
}
