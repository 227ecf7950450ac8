package diskinit

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/tiebreaker"
	"linuxha/internal/driver/register/disk"
)

// nodes is a cluster of alpha and beta. Only beta's response varies.
type nodes struct {
	active *cluster.Tiebreaker
	beta   client.HostView
	err    error
}

func idle() *nodes { return &nodes{beta: client.HostView{SBDRuns: new(false)}} }

func (n *nodes) State(context.Context) (*client.State, error) {
	return &client.State{Members: []cluster.Member{{Name: "alpha"}, {Name: "beta.example.com"}}, Tiebreaker: n.active}, nil
}

func (n *nodes) AskHost(_ context.Context, node string, _ client.HostQuestion) (*client.HostView, error) {
	if node != "alpha" {
		return &n.beta, n.err
	}
	return &client.HostView{SBDRuns: new(false)}, nil
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// request is for one disk of 4 MiB with those bytes.
func request(t *testing.T, content map[int]string, c Cluster) Request {
	data, path := make([]byte, 4<<20), filepath.Join(t.TempDir(), "disk")
	for at, text := range content {
		copy(data[at:], text)
	}
	must(t, os.WriteFile(path, data, 0o600))
	return Request{Paths: []string{path}, Cluster: c, Watch: 30 * time.Millisecond, Confirm: func([]Disk) error { return nil }, Progress: func(string) {}}
}

func refused(t *testing.T, r Request, want string) {
	t.Helper()
	before, _ := os.ReadFile(r.Paths[0])
	if _, err := Run(t.Context(), r); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %q", err, want)
	}
	if after, _ := os.ReadFile(r.Paths[0]); !bytes.Equal(before, after) {
		t.Errorf("%s: the disk was changed", want)
	}
}

func succeeds(t *testing.T, r Request, changed bool) {
	t.Helper()
	if result, err := Run(t.Context(), r); err != nil || result.Changed != changed {
		t.Fatalf("got %+v, %v; want changed = %v", result, err, changed)
	}
}

const sbdHeader = "SBD_SBD_\x02\xff\x00\x00\x00\x00\x02\x00"

func TestOtherDataIsNeverOverwritten(t *testing.T) {
	for _, content := range []map[int]string{
		{510: "\x55\xaa"}, {1080: "\x53\xef"}, {512: "LABELONE"}, {4<<20 - 1: "x"},
		{0: sbdHeader, 510: "\x55\xaa"}, {0: sbdHeader, 3 << 20: "x"}, {0: "HATIEBRK", 510: "\x55\xaa"},
	} {
		r := request(t, content, idle())
		r.Reset = true
		refused(t, r, "holds other data")
	}
}

func TestSBD(t *testing.T) {
	sbd := map[int]string{0: sbdHeader, 512: "\x01Alpha.example.com", 1536: "\x01beta"}
	refused(t, request(t, sbd, nil), "run 'ha init' and 'ha join'")
	refused(t, request(t, sbd, &nodes{beta: client.HostView{SBDRuns: new(true)}}), "sbd runs on beta")
	refused(t, request(t, sbd, &nodes{err: errors.New("timeout")}), "cannot ask beta")
	refused(t, request(t, sbd, &nodes{}), "upgrade ha")
	refused(t, request(t, map[int]string{0: sbdHeader, 512: "\x01gamma"}, idle()), `slot for "gamma"`)
	// Only one of these hosts can be the member.
	refused(t, request(t, map[int]string{0: sbdHeader, 512: "\x01alpha.north", 1536: "\x01alpha.south"}, idle()), `slot for "alpha.south"`)
	refused(t, request(t, map[int]string{0: sbdHeader, 512: "\x01beta.example.org"}, idle()), `slot for "beta.example.org"`)

	n := idle()
	r := request(t, sbd, n)
	r.Confirm = func([]Disk) error { *n.beta.SBDRuns = true; return nil }
	refused(t, r, "sbd runs on beta")
	r = request(t, sbd, idle())
	succeeds(t, r, true)
	succeeds(t, r, false)
}

func TestDeclined(t *testing.T) {
	r := request(t, nil, nil)
	r.Confirm = func([]Disk) error { return errors.New("declined") }
	refused(t, r, "declined")
}

func TestReset(t *testing.T) {
	n := idle()
	r := request(t, nil, n)
	succeeds(t, r, true)
	writer, err := disk.Open(r.Paths, 0)
	must(t, err)
	defer writer.Close()
	write := func(string) {
		_, version, err := writer.Read(t.Context(), "")
		must(t, err)
		must(t, writer.Swap(t.Context(), "", version, (&tiebreaker.Record{Format: 1, Cluster: "other", ID: "id"}).Encode()))
	}
	write("")
	refused(t, r, "another cluster")

	r.Reset = true
	for _, n.active = range []*cluster.Tiebreaker{{ID: "id"}, {ID: "newer", Store: tiebreaker.Store{Disks: r.Paths}}} {
		refused(t, r, "active tie-breaker")
	}
	n.active = nil
	inUse := r
	inUse.Progress = write
	if _, err := Run(t.Context(), inUse); err == nil || !strings.Contains(err.Error(), "first remove it") {
		t.Errorf("while a cluster writes: %v", err)
	}
	succeeds(t, r, true)
	if data, _, err := writer.Read(t.Context(), ""); data != nil || err != nil {
		t.Errorf("after the reset: %q, %v", data, err)
	}
}

// A newer version of ha may be using a disk that this one cannot read.
func TestResetWatchesAnUnreadableDisk(t *testing.T) {
	r := request(t, map[int]string{0: "HATIEBRK"}, nil)
	r.Reset = true
	r.Progress = func(string) {
		f, err := os.OpenFile(r.Paths[0], os.O_WRONLY|os.O_SYNC, 0)
		must(t, err)
		_, err = f.WriteAt([]byte("HATIEBRK"), 4096)
		must(t, errors.Join(err, f.Close()))
	}
	if _, err := Run(t.Context(), r); err == nil || !strings.Contains(err.Error(), "first remove it") {
		t.Errorf("got %v", err)
	}
}
