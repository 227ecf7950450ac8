package caller

import (
	"context"
	"encoding/pem"
	"errors"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"linuxha/internal/cluster/tiebreaker"
	"linuxha/internal/driver/register"
	"linuxha/internal/driver/register/disk"
	"linuxha/internal/driver/register/httpstore"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func file(t *testing.T, content string) string {
	path := filepath.Join(t.TempDir(), "file")
	must(t, os.WriteFile(path, []byte(content), 0o600))
	return path
}

func newDisk(t *testing.T) *tiebreaker.Store {
	s := &tiebreaker.Store{Disks: []string{file(t, string(make([]byte, 1<<20)))}, Timeout: time.Minute}
	all, err := disk.Inspect(s.Disks)
	must(t, err)
	defer all.Close()
	must(t, all.Init())
	return s
}

func TestCallAndProbe(t *testing.T) {
	c, s := New(), newDisk(t)
	defer c.Release()
	record := (&tiebreaker.Record{Format: 1, Cluster: "web", ID: "id"}).Encode()
	swap := tiebreaker.Request{ID: 7, Action: tiebreaker.Swap, Store: *s, Data: record}
	for _, conflict := range []bool{false, true} {
		if a := c.Call(t.Context(), swap); a.ID != 7 || a.Error != "" || a.Conflict != conflict {
			t.Fatalf("got %+v, want conflict = %v", a, conflict)
		}
	}
	first, err := Probe(t.Context(), s, "web")
	must(t, err)
	if second, err := Probe(t.Context(), newDisk(t), "web"); err != nil || second.Identity == first.Identity {
		t.Errorf("another disk: %+v, %v", second, err)
	}
	if _, err := Probe(t.Context(), s, "db"); err == nil || !strings.Contains(err.Error(), "another cluster") {
		t.Errorf("another cluster's disk: %v", err)
	}
	if a := c.Call(t.Context(), tiebreaker.Request{Action: tiebreaker.Read, Store: *s}); string(a.Data) != string(record) {
		t.Errorf("after the probes: %+v", a)
	}
}

func TestSecretFiles(t *testing.T) {
	c, pipe := New(), filepath.Join(t.TempDir(), "pipe")
	must(t, syscall.Mkfifo(pipe, 0o600))
	hung := tiebreaker.Store{Witness: &tiebreaker.Witness{TokenFile: pipe}, Timeout: 50 * time.Millisecond}
	if a := c.Call(t.Context(), tiebreaker.Request{Action: tiebreaker.Read, Store: hung}); !strings.Contains(a.Error, "takes too long") {
		t.Errorf("a file that hangs: %+v", a)
	}
	for _, content := range []string{"secret", "secret\n", "secret\r\n", "\uFEFFsecret \r\n\r\n"} {
		if got, err := c.read(t.Context(), file(t, content)); got != "secret" || err != nil {
			t.Errorf("%q: got %q, %v", content, got, err)
		}
	}
	for content, want := range map[string]string{"\n": "is empty", "\xff\xfes\x00": "UTF-16", strings.Repeat("x", maxFile+1): "larger than"} {
		if _, err := c.read(t.Context(), file(t, content)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestS3OverTLS(t *testing.T) {
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("ETag", `"1"`)
		_, _ = io.WriteString(w, r.Proto)
	}))
	// HTTP/2 must not be used, because its transport resends requests.
	server.EnableHTTP2, server.Config.ErrorLog = true, log.New(io.Discard, "", 0)
	server.StartTLS()
	defer server.Close()
	ca := file(t, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})))
	for caFile, want := range map[string]string{
		ca: "HTTP/1.1", "": "unknown authority", file(t, "text"): "contains no PEM certificate", ca + ".missing": "no such file",
	} {
		s := tiebreaker.Store{S3: &tiebreaker.S3{URL: server.URL + "/votes", CAFile: caFile}, Timeout: time.Minute}
		if a := New().Call(t.Context(), tiebreaker.Request{Action: tiebreaker.Read, Store: s, Name: "r"}); !strings.Contains(string(a.Data)+a.Error, want) {
			t.Errorf("ca_file %q: got %+v, want %q", caFile, a, want)
		}
	}
}

// checked is a register whose check has a given result.
type checked struct {
	register.Register
	result error
}

func (r checked) Check(context.Context, string) error { return r.result }

func TestALuckyCheckDoesNotClearAnUnsafeServer(t *testing.T) {
	c := New()
	for i, step := range []struct {
		url          string
		result, want error
	}{{"a", io.EOF, io.EOF}, {"a", nil, nil}, {"a", httpstore.ErrTwoWinners, httpstore.ErrTwoWinners}, {"a", nil, httpstore.ErrTwoWinners}, {"b", nil, nil}} {
		q := &tiebreaker.Request{Store: tiebreaker.Store{S3: &tiebreaker.S3{URL: step.url}}}
		if err := c.check(t.Context(), checked{result: step.result}, q); !errors.Is(err, step.want) {
			t.Errorf("step %d: %v", i, err)
		}
	}
}
