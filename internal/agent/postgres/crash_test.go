package postgres

import (
	"testing"

	"linuxha/internal/core/event"
)

func TestWhyEnded(t *testing.T) {
	const (
		exited, killed = 1, 0
		login          = "12:00 UTC [7] FATAL:  password authentication failed for user \"app\"\n"
		statement      = "12:00 UTC [8] STATEMENT:  select '[1] FATAL:  secret\n\t12:00 UTC [1] FATAL:  secret'\n"
		down           = "12:00 UTC [1] LOG:  database system is shut down\n"
		signal         = "checkpointer process (PID 2) was terminated by signal 9: Killed"
	)
	for name, c := range map[string]struct {
		exitCode  int
		log, want string
	}{
		"a killed child":      {exited, login + "12:00 UTC [1] LOG:  " + signal + "\n" + statement + login + down, signal},
		"a killed postmaster": {killed, statement + login, "see its log"},
		"only sessions":       {exited, login + statement + down, "see its log"},
		"an earlier server":   {exited, "[5] FATAL:  old\n" + down, "see its log"},
		"a failed start":      {exited, login + "[1] FATAL:  no sockets\n[1] HINT:  look\n" + down, "no sockets"},
		"a failed recovery":   {exited, "[3] FATAL:  no directory\n" + login + "[1] LOG:  startup process (PID 3) exited with exit code 1\n" + down, "no directory"},
		"no prefix":           {exited, "LOG:  " + signal + "\nFATAL:  secret\nLOG:  shutting down\nLOG:  database system is shut down\n", signal},
	} {
		if got := whyEnded(event.Result{ExitCode: c.exitCode, Output: c.log}); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}
