package check

import (
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"linuxha/internal/cluster"
)

func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == Subcommand {
		os.Exit(Helper(os.Args[2:]))
	}
	os.Exit(m.Run())
}

func TestProbes(t *testing.T) {
	pages := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/broken":
			w.WriteHeader(http.StatusBadGateway)
		case "/moved":
			http.Redirect(w, r, "/broken", http.StatusFound)
		case "/hangs":
			<-r.Context().Done()
		case "/long":
			fmt.Fprint(w, strings.Repeat(" ", maxBody), "end")
		default:
			fmt.Fprint(w, "hello ", r.Host)
		}
	})
	plain, secure := httptest.NewServer(pages), httptest.NewUnstartedServer(pages)
	defer plain.Close()
	secure.Config.ErrorLog = log.New(io.Discard, "", 0)
	secure.StartTLS()
	defer secure.Close()
	dir := t.TempDir()
	ca := filepath.Join(dir, "ca.pem")
	if err := os.WriteFile(ca, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: secure.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}
	// A port that is bound, so that nothing else takes it, and does not listen.
	bound, err := net.Dial("tcp", plain.Listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer bound.Close()
	closed := bound.LocalAddr().String()

	const short = 100 * time.Millisecond
	for c, want := range map[cluster.Check]string{
		{HTTP: plain.URL}:                                          "",
		{HTTP: plain.URL + "/moved"}:                               "",
		{HTTP: plain.URL + "/long"}:                                "",
		{HTTP: plain.URL + "/broken", Status: "502"}:               "",
		{HTTP: plain.URL, Host: "site", Contains: "hello site"}:    "",
		{HTTP: secure.URL, CA: ca, Host: "example.com"}:            "",
		{HTTP: plain.URL + "/broken?key=secret"}:                   "GET /broken returned 502",
		{HTTP: plain.URL + "/hangs", Timeout: short}:               "GET /hangs timed out after 100ms",
		{HTTP: plain.URL + "/long", Contains: "end"}:               "GET /long returned a body without the expected text",
		{HTTP: "http://" + closed}:                                 "GET / failed: connection refused",
		{HTTP: secure.URL}:                                         "GET " + secure.URL + `/ failed: "x509: certificate signed by unknown authority"`,
		{TCP: plain.Listener.Addr().String()}:                      "",
		{TCP: closed}:                                              "a connection to " + closed + " failed: connection refused",
		{Command: `test "a b" = 'a b'`}:                            "",
		{Command: "/bin/sh -c 'echo secret; exit 3'"}:              "sh exited with 3",
		{Command: "sh -c 'sleep 600 & sleep 600'", Timeout: short}: "sh timed out after 100ms",
		{Command: "true", User: "no-such-user"}:                    "true cannot be run: user: unknown user no-such-user",
		{Path: dir}:                                                "",
		{Path: dir + "/missing"}:                                   "a write to " + dir + "/missing failed: no such file or directory",
	} {
		if c.Timeout == 0 {
			c.Timeout = time.Minute
		}
		if got := Try(t.Context(), c); got != want {
			t.Errorf("%+v: %q, want %q", c, got, want)
		}
	}
	if left, _ := os.ReadDir(dir); len(left) != 1 {
		t.Errorf("the path check has left files: %v", left)
	}
}

// host makes the sysfs of a host whose disks, by their path below devices, have these WWIDs.
func host(t *testing.T, disks map[string]string) string {
	sys := t.TempDir()
	for path, id := range disks {
		dir := filepath.Join(sys, "devices", path)
		must(t, os.MkdirAll(dir, 0o755), os.WriteFile(dir+"/wwid", []byte(id+"\n"), 0o644), link(dir, sys+"/block/"+filepath.Base(dir)))
	}
	return sys
}

func link(target, name string) error {
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		return err
	}
	return os.Symlink(target, name)
}

func must(t *testing.T, errs ...error) {
	t.Helper()
	for _, err := range errs {
		if err != nil {
			t.Fatal(err)
		}
	}
}

func TestDisksBelowALogicalVolume(t *testing.T) {
	sys := host(t, map[string]string{"host2/session1/block/sdb": "naa.1", "virtio2/block/vda": "", "virtual/block/dm-0": ""})
	volume, partition := sys+"/devices/virtual/block/dm-0", sys+"/devices/virtio2/block/vda/vda1"
	must(t, os.Mkdir(partition, 0o755), os.WriteFile(partition+"/partition", nil, 0o644), link(volume, sys+"/dev/block/253:0"),
		link(partition, volume+"/slaves/vda1"), link(sys+"/devices/host2/session1/block/sdb", volume+"/slaves/sdb"))
	if got, want := disksOf(sys, "253:0"), []Disk{{"sdb", "naa.1", true}, {Name: "vda"}}; !slices.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
	drbd := sys + "/devices/virtual/block/drbd0"
	must(t, link(volume, drbd+"/slaves/dm-0"), link(drbd, sys+"/dev/block/147:0"))
	if got := slices.Concat(disksOf(sys, "0:52"), disksOf(sys, ""), disksOf(sys, "147:0")); got != nil {
		t.Errorf("a file system without a device, or on DRBD, has %v", got)
	}
}

func TestWhoReachesADisk(t *testing.T) {
	sys := host(t, map[string]string{"sda": "good", "sdb": "bad", "sdc": "two paths", "sdd": "two paths", "vda": "", "vdb": ""})
	read := func(name string) error {
		return map[string]error{"sdb": syscall.EIO, "sdc": syscall.EIO, "vdb": syscall.EIO}[name]
	}
	for disk, want := range map[Disk]bool{
		{Name: "sdb", ID: "good", Remote: true}:     true,
		{Name: "sda", ID: "bad"}:                    false,
		{Name: "sda", ID: "two paths"}:              true,
		{Name: "sdb", ID: "local"}:                  true,
		{Name: "sda", ID: "unmapped", Remote: true}: false,
		{Name: "vda"}:                               true,
		{Name: "vdb"}:                               false,
	} {
		if got := reaches(sys, []Disk{disk}, read); got != want {
			t.Errorf("%+v: %v", disk, got)
		}
	}
}

func TestTheOutputOfAFailedCommandIsNoPartOfItsReason(t *testing.T) {
	c := cluster.Check{Command: "sh -c 'echo one; echo two >&2; exit 3'", Timeout: time.Minute}
	found := Diagnose(t.Context(), c)
	if found.Reason != "sh exited with 3" || found.Output != "one\ntwo" {
		t.Errorf("%+v", found)
	}
}
