package spawn

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"syscall"
	"testing"
)

func shellJob(script string, out io.Writer) Job {
	return Job{Args: []string{"sh", "-c", script}, Stdout: out}
}

// The pipe ends only when the script's child is gone too.
func TestRunKillsTheProcessGroup(t *testing.T) {
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	ctx, cancel := context.WithCancel(t.Context())
	go func() {
		defer w.Close()
		Run(ctx, shellJob("(echo begun; sleep 30; echo survived) & wait", w))
	}()
	out := bufio.NewReader(r)
	first, _ := out.ReadString('\n')
	cancel()
	if rest, _ := io.ReadAll(out); first != "begun\n" || len(rest) > 0 {
		t.Errorf("the job printed %q, and then %q", first, rest)
	}
}

func TestRunLeavesWhatASuccessfulJobHasStarted(t *testing.T) {
	out := &Head{Limit: 20}
	job := shellJob("sleep 60 & printf $!", out)
	job.Tethered = true
	if err := Run(t.Context(), job); err != nil {
		t.Error(err)
	}
	pid, err := strconv.Atoi(out.String())
	if err != nil {
		t.Fatal(err)
	}
	if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
		t.Errorf("the background process: %v", err)
	}
}

func TestRunTellsWhetherTheProgramHasBegun(t *testing.T) {
	for program, want := range map[string]bool{"false": false, "/no/such/program": true} {
		err := Run(t.Context(), Job{Args: []string{program}})
		if _, notBegun := errors.AsType[StartError](err); err == nil || notBegun != want {
			t.Errorf("%s: %#v", program, err)
		}
	}
}

func TestOutputIsBounded(t *testing.T) {
	for _, test := range []struct{ text, head, tail string }{
		{"abcd", "abcd", "abcd"},
		{"abcde", "abcd", "bcde"},
		{"abcdefghijklm", "abcd", "jklm"},
	} {
		head, tail := &Head{Limit: 4}, &Tail{Limit: 4}
		job := shellJob(fmt.Sprintf("printf %s; printf %[1]s >&2", test.text), head)
		job.Stderr = tail
		if err := Run(t.Context(), job); err != nil {
			t.Fatal(err)
		}
		if head.String() != test.head || string(tail.Bytes()) != test.tail || tail.Cut() != (test.text != test.tail) {
			t.Errorf("%s: head %q, tail %q, cut %t", test.text, head, tail.Bytes(), tail.Cut())
		}
	}
}
