package spawn

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"runtime/debug"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"
)

// printNiceness is the argument with which the test binary does only that.
const printNiceness = "print-niceness"

func TestMain(m *testing.M) {
	if os.Args[0] == Launcher {
		os.Exit(Launch(os.Args))
	}
	if os.Args[len(os.Args)-1] == printNiceness {
		attr, _ := unix.SchedGetAttr(0, 0)
		fmt.Print(attr.Nice)
		return
	}
	os.Exit(m.Run())
}

// isolated reports whether this is a process of the test's own. If not, it runs the test in one:
// protection cannot be undone.
func isolated(t *testing.T, attr *syscall.SysProcAttr) bool {
	const variable = "PROTECT_TEST"
	if os.Getenv(variable) != "" {
		return true
	}
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	cmd := exec.Command("/proc/self/exe", "-test.v", "-test.run=^"+t.Name()+"$")
	cmd.Env, cmd.SysProcAttr, cmd.Dir = append(os.Environ(), variable+"=1", "GOMAXPROCS=1"), attr, "/"
	out, err := cmd.CombinedOutput()
	switch {
	case strings.Contains(string(out), "--- SKIP"):
		t.Skipf("%s", out)
	case err != nil || !strings.Contains(string(out), "PASS"):
		t.Fatalf("%v\n%s", err, out)
	}
	return false
}

// protected calls Self, and skips the test if the kernel refuses what needs the capability.
func protected(t *testing.T, capability string) {
	if err := ProtectSelf(); err != nil && strings.Contains(err.Error(), capability) {
		t.Skip(err)
	}
}

func checkThreads(t *testing.T) {
	// Each of these needs a thread of its own, so some threads are new.
	var started sync.WaitGroup
	for range 20 {
		started.Add(1)
		go func() {
			runtime.LockOSThread()
			started.Done()
			<-t.Context().Done()
		}()
	}
	started.Wait()
	tasks, _ := filepath.Glob("/proc/self/task/*")
	for _, task := range tasks {
		tid, _ := strconv.Atoi(filepath.Base(task))
		if attr, err := unix.SchedGetAttr(tid, 0); err != nil || attr.Nice != niceness || attr.Flags != 0 {
			t.Errorf("thread %d: %+v, %v", tid, attr, err)
		}
	}
}

// rank prints a shell's niceness, and whether the OOM killer spares it.
const rank = `echo $(nice) $(grep -c '^-' /proc/$$/oom_score_adj)`

func TestEveryThreadIsRaised(t *testing.T) {
	if !isolated(t, nil) {
		return
	}
	protected(t, "CAP_SYS_NICE")
	checkThreads(t)
	if n := runtime.GOMAXPROCS(0); n != processors {
		t.Errorf("%d processors on a host with one CPU", n)
	}
}

func TestTheOOMKillerSparesOnlyTheDaemon(t *testing.T) {
	if !isolated(t, nil) {
		return
	}
	protected(t, "CAP_SYS_RESOURCE")
	if score, _ := os.ReadFile("/proc/self/oom_score_adj"); string(score) != fmt.Sprintln(oomScore) {
		t.Errorf("the OOM score is %s", score)
	}
	if out, err := Command(t.Context(), "cat", "/proc/self/oom_score_adj").Output(); string(out) != "0\n" {
		t.Errorf("a child has %q (%v)", out, err)
	}
}

func TestChildrenInheritNothing(t *testing.T) {
	if !isolated(t, nil) {
		return
	}
	protected(t, "CAP_SYS_NICE")
	for _, user := range []*syscall.Credential{nil, {Uid: 65534, Gid: 65534}} {
		cmd := Command(t.Context(), "sh", "-c", rank+`; echo "$0" "$1"; grep VmLck /proc/$$/status`, "name", "two words")
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: user}
		if out, err := cmd.CombinedOutput(); !regexp.MustCompile(`^0 0\nname two words\nVmLck:\s+0 kB\n$`).Match(out) {
			t.Errorf("as %v: %q (%v)", user, out, err)
		}
	}
	if err := Command(t.Context(), "/no/such/program").Start(); err == nil {
		t.Error("a missing program has started")
	}

	var out strings.Builder
	waiting := exec.Command("sh", "-c", "read go; "+rank)
	waiting.Stdout = &out
	gate, _ := waiting.StdinPipe()
	if err := waiting.Start(); err != nil {
		t.Fatal(err)
	}
	err := Release(waiting.Process.Pid)
	gate.Close()
	if waiting.Wait(); err != nil || out.String() != "0 0\n" {
		t.Errorf("a released child has %q (%v)", &out, err)
	}
}

func TestAStorageCheckHasThePriorityOfTheWorkers(t *testing.T) {
	if !isolated(t, nil) {
		return
	}
	protected(t, "CAP_SYS_NICE")
	if out, err := Self(t.Context(), printNiceness).Output(); string(out) != strconv.Itoa(niceness) {
		t.Errorf("its niceness is %q (%v)", out, err)
	}
}

func TestASuccessor(t *testing.T) {
	if !isolated(t, nil) {
		return
	}
	const variable = "PROTECT_SUCCESSOR"
	if os.Getenv(variable) == "" {
		protected(t, "CAP_SYS_NICE")
		t.Fatal(Exec("/proc/self/exe", os.Args, append(os.Environ(), variable+"=1")))
	}
	if attr, err := unix.SchedGetAttr(os.Getpid(), 0); err != nil || attr.Nice != niceness {
		t.Errorf("it starts with %+v (%v)", attr, err)
	}
	if out, err := exec.Command("sh", "-c", rank).Output(); string(out) != "0 0\n" {
		t.Errorf("an older version would start services with %q (%v)", out, err)
	}
	protected(t, "CAP_SYS_NICE")
	checkThreads(t)
}

// kilobytes reads a field of /proc/self/smaps_rollup.
func kilobytes(t *testing.T, field string) int {
	text, _ := os.ReadFile("/proc/self/smaps_rollup")
	found := regexp.MustCompile(`(?m)^` + field + `:\s+(\d+)`).FindSubmatch(text)
	if found == nil {
		t.Fatalf("no %s in %s", field, text)
	}
	n, _ := strconv.Atoi(string(found[1]))
	return n
}

func TestMemoryIsLockedAndStillReturned(t *testing.T) {
	if !isolated(t, nil) {
		return
	}
	protected(t, "CAP_IPC_LOCK")
	const size = 128 << 10 // in kB
	before := kilobytes(t, "Locked")
	if before > size/2 {
		t.Errorf("%d kB are locked before they are used", before)
	}
	data := make([]byte, size<<10)
	for i := 0; i < len(data); i += 4096 {
		data[i] = 1
	}
	inUse := kilobytes(t, "Locked")
	runtime.KeepAlive(data)
	debug.FreeOSMemory()
	if after := kilobytes(t, "Locked"); inUse < size || after > inUse-size/2 {
		t.Errorf("locked: %d kB, %d kB with %d kB in use, %d kB after freeing them", before, inUse, size, after)
	}
}

func TestAnUnprivilegedDaemonCarriesOn(t *testing.T) {
	if !isolated(t, &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: 65534, Gid: 65534}}) {
		return
	}
	if err := ProtectSelf(); err == nil || !strings.Contains(err.Error(), "CAP_SYS_RESOURCE") {
		t.Errorf("refused: %v", err)
	}
	if err := Command(t.Context(), "true").Run(); err != nil {
		t.Error(err)
	}
}
