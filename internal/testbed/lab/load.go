package lab

import (
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"runtime"
	"runtime/debug"
	"strconv"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// The programs that burden a host. Each prints a line when it is ready, begins when its
// standard input ends, and runs until it is killed.
const (
	faceSpin    = "ha-lab-spin"
	faceLeak    = "ha-lab-leak"
	faceReaders = "ha-lab-readers"
)

// awaitBegin does not go through os.Stdin, whose lock would wake its readers one by one.
func awaitBegin() {
	for {
		if _, err := unix.Read(0, make([]byte, 1)); err != unix.EINTR {
			return
		}
	}
}

// loadCount returns the first of a program's arguments, 0 if they are wrong.
func loadCount(args []string, want int) int {
	if len(args) == want {
		if n, err := strconv.Atoi(args[1]); err == nil && n > 0 {
			return n
		}
	}
	fmt.Fprintln(os.Stderr, args[0]+" is started by 'ha lab fault'")
	return 0
}

// spinMain keeps so many threads busy; to the kernel's scheduler they are processes.
func spinMain(args []string) int {
	n := loadCount(args, 2)
	if n == 0 {
		return 2
	}
	debug.SetGCPercent(-1)
	runtime.GOMAXPROCS(n + 1)
	var ready sync.WaitGroup
	ready.Add(n)
	for range n {
		go func() {
			runtime.LockOSThread()
			ready.Done()
			awaitBegin()
			for i := 0; ; i++ {
			}
		}()
	}
	ready.Wait()
	fmt.Println()
	select {}
}

// The leak, in bytes. Its first part makes it the OOM killer's choice. It then takes the
// rest slowly, which leaves the kernel time to evict the pages of the host's programs.
const (
	leakAtOnce    = 128 << 20
	leakRoom      = 48 << 20
	leakPerSecond = 4 << 20
)

// leakMain runs a child that leaks, and restarts it as a service manager would.
func leakMain(args []string) int {
	if len(args) > 1 {
		return leak()
	}
	fmt.Println()
	awaitBegin()
	runtime.LockOSThread() // Pdeathsig refers to the thread.
	for ; ; time.Sleep(time.Second) {
		cmd := exec.Command("/proc/self/exe")
		cmd.Args = []string{faceLeak, "child"}
		cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
		fmt.Fprintf(os.Stderr, "%s: %v\n", faceLeak, cmd.Run())
	}
}

// leak gives up at twice of what it should get, so it cannot exhaust the machine.
func leak() int {
	const steps = 16 // a second
	size := leakAtOnce
	for taken := 0; taken < 2*(leakAtOnce+leakRoom); taken, size = taken+size, leakPerSecond/steps {
		if _, err := unix.Mmap(-1, 0, size, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_ANONYMOUS|unix.MAP_POPULATE); err != nil {
			return 1
		}
		time.Sleep(time.Second / steps)
	}
	return 0
}

// readersMain has so many clients ask the API on a unix socket at the same moment. Each
// asks again a second after its answer, as an open page does.
func readersMain(args []string) int {
	n := loadCount(args, 3)
	if n == 0 {
		return 2
	}
	fmt.Println()
	awaitBegin()
	paths := []string{"/v1/timeline", "/v1/status", "/v1/events", "/metrics"}
	for reader := range n {
		go func() {
			for i := reader; ; i++ {
				// A client tries again whatever has gone wrong.
				if conn, err := net.Dial("unix", args[2]); err == nil {
					fmt.Fprintf(conn, "GET %s HTTP/1.0\r\n\r\n", paths[i%len(paths)])
					_, _ = io.Copy(io.Discard, conn)
					conn.Close()
				}
				time.Sleep(time.Second)
			}
		}()
	}
	select {}
}
