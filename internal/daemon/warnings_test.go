package daemon

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"log/slog"
	"os"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/driver/keys"
)

// healthyDaemon has a state, and nothing running.
func healthyDaemon(t *testing.T) *Daemon {
	settings := &Settings{Node: "a", Cluster: "c", Links: []string{"10.0.0.1"}}
	d := &Daemon{root: Root(t.TempDir()), settings: settings, log: slog.New(slog.DiscardHandler), credentials: &credentials{}}
	d.openHealthPorts()
	d.credentials.shared.Store(&keys.Set{Ring: keys.NewRing()})
	if err := makeDirectories(d.root); err != nil {
		t.Fatal(err)
	}
	d.view.init(settings)
	d.view.setState(&cluster.State{Members: []cluster.Member{{Name: "a", Links: settings.Links}}})
	d.view.setLocal(&event.Local{Node: "a", Leader: "b", Quorate: true, Apart: time.Second})
	return d
}

func expectProblems(t *testing.T, d *Daemon, want string) {
	t.Helper()
	var got []string
	for _, w := range d.Warnings() {
		if w.Text == "" || w.Hint == "" {
			t.Errorf("%s: %q, %q", w.Code, w.Text, w.Hint)
		}
		got = append(got, w.Code+":"+w.Severity)
	}
	if strings.Join(got, " ") != want {
		t.Errorf("the problems are %q, want %q", got, want)
	}
}

func TestHostTroubles(t *testing.T) {
	d := healthyDaemon(t)
	expectProblems(t, d, "")
	d.view.setState(&cluster.State{Members: []cluster.Member{{Name: "a", Links: []string{"10.0.0.9"}}}})
	d.view.setLocal(&event.Local{Node: "a", Leader: "b", Apart: -90 * time.Minute})
	d.turnAway("x", "10.0.0.7:1234", "it was removed")
	d.refused.Load().since = time.Now().Add(-time.Minute)
	d.turnAway("x", "10.0.0.7:1234", "it was removed")
	expectProblems(t, d, "other-address:error clocks-apart:error cannot-join:error")
}

func TestOnlyRecurringDelaysAreProblems(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := healthyDaemon(t)
		pause := func() {
			d.measures.loop.add(3 * time.Second)
			d.measures.dropped.Add(500)
			time.Sleep(25 * time.Second)
		}
		for range 2 {
			pause()
			expectProblems(t, d, "")
		}
		pause()
		expectProblems(t, d, "slow-loop:warning heartbeats-dropped:warning")
		time.Sleep(3 * window)
		expectProblems(t, d, "")
	})
}

func TestTheAPICertificateIsWatched(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const day = 24 * time.Hour
		d := healthyDaemon(t)
		public, private, _ := ed25519.GenerateKey(rand.Reader)
		template := &x509.Certificate{NotBefore: time.Now(), NotAfter: time.Now().Add(90 * day)}
		certificate, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
		key, keyErr := x509.MarshalPKCS8PrivateKey(private)
		write := func(name, kind string, data []byte) error {
			return os.WriteFile(d.root.path("etc/ha", name), pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: data}), 0o600)
		}
		if err := errors.Join(err, keyErr, write("api.crt", "CERTIFICATE", certificate)); err != nil {
			t.Fatal(err)
		}
		expectProblems(t, d, "api-certificate:warning") // without its key
		if err := write("api.key", "PRIVATE KEY", key); err != nil {
			t.Fatal(err)
		}
		for _, step := range []struct {
			days time.Duration
			want string
		}{{70, ""}, {10, "api-certificate:warning"}, {11, "api-certificate:error"}} {
			time.Sleep(step.days * day)
			expectProblems(t, d, step.want)
		}
	})
}

func TestClientsLearnOfAFailedStateDisk(t *testing.T) {
	d := healthyDaemon(t)
	d.noteDiskFault(syscall.EIO)
	_, err := client.NewClient(d.root.Socket()).Status(t.Context())
	if err == nil || !strings.Contains(err.Error(), "disk that holds "+d.root.path("var/lib/ha")+": input/output error") {
		t.Errorf("%v", err)
	}
}
