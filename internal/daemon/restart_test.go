package daemon_test

import (
	"syscall"
	"testing"
	"time"
)

func TestReadersDoNotNoticeADaemonReload(t *testing.T) {
	nodes := makeCluster(t, 17931, 2)
	n := nodes[0]
	for range 3 {
		until(t, "both nodes are online", func() error { return online(nodes...) })
		before := counter(t, n, n.name)
		if err := n.daemon.Process.Signal(syscall.SIGHUP); err != nil {
			t.Fatal(err)
		}
		for end := time.Now().Add(time.Minute); counter(t, n, n.name) == before; {
			if s, err := n.client().Status(t.Context()); err != nil || !s.Quorate || time.Now().After(end) {
				t.Fatalf("during the reload: %+v (error: %v)", s, err)
			}
		}
	}
}
