package witness

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"linuxha/internal/cluster/tiebreaker"
	"linuxha/internal/driver/register"
	"linuxha/internal/driver/register/httpstore"
	"linuxha/internal/driver/register/registertest"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

func TestMain(m *testing.M) { os.Exit(labtest.Run(m)) }

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// serve runs a server on the store in dir, until stop is called or the test ends.
func serve(t *testing.T, dir string) (store *Store, address string, stop func()) {
	store, l := must(OpenOrCreate(dir)), must(net.Listen("tcp", "127.0.0.1:0"))
	ctx, cancel := context.WithCancel(t.Context())
	var serving sync.WaitGroup
	serving.Go(func() { _ = Serve(ctx, l, store, slog.New(slog.DiscardHandler)) })
	stop = func() { cancel(); serving.Wait() }
	t.Cleanup(stop)
	return store, l.Addr().String(), stop
}

func connect(address, token string) register.Register {
	return must(httpstore.OpenWitness(tiebreaker.Witness{Address: address, Token: token}, time.Minute))
}

func expect(t *testing.T, err error, want string) {
	t.Helper()
	if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %q", err, want)
	}
}

func TestContract(t *testing.T) {
	registertest.Run(t, 10, func(t *testing.T) (a, b register.Register) {
		store, address, _ := serve(t, t.TempDir())
		token := must(store.Add(t.Context(), "web"))
		return connect(address, token), connect(address, token)
	})
}

func TestClustersAreSeparate(t *testing.T) {
	ctx, dir := t.Context(), t.TempDir()
	store, address, stop := serve(t, dir)
	webToken, dbToken := must(store.Add(ctx, "web")), must(store.Add(ctx, "db"))
	web, db := connect(address, webToken), connect(address, dbToken)
	expect(t, web.Swap(ctx, registertest.Name, "", []byte("web")), "")
	version := registertest.Expect(t, web, []byte("web"))

	registertest.Expect(t, db, nil)
	for _, name := range []string{registertest.Name, "web%2F" + registertest.Name, "..%2Fweb%2F" + registertest.Name} {
		if data, _, _ := db.Read(ctx, name); data != nil {
			t.Errorf("read %q as %s", data, name)
		}
		expect(t, db.Swap(ctx, name, version, []byte("db")), register.ErrConflict.Error())
	}
	expect(t, db.Swap(ctx, registertest.Name, "", []byte("db")), "")

	expect(t, store.Remove(ctx, "db"), "")
	expect(t, db.Check(ctx, registertest.Name), "unknown or revoked")
	registertest.Expect(t, connect(address, must(store.Add(ctx, "db"))), nil)

	stop()
	_, address, _ = serve(t, dir)
	if registertest.Expect(t, connect(address, webToken), []byte("web")) != version {
		t.Error("the version changed with the restart")
	}
	_, other, _ := serve(t, t.TempDir())
	expect(t, connect(other, webToken).Check(ctx, registertest.Name), "did not issue the token")
}

func TestLimits(t *testing.T) {
	ctx := t.Context()
	store, address, _ := serve(t, t.TempDir())
	r := connect(address, must(store.Add(ctx, "web")))
	expect(t, r.Swap(ctx, "a", "", make([]byte, tiebreaker.MaxRecord+1)), "larger than")
	expect(t, r.Swap(ctx, strings.Repeat("a", maxName+1), "", []byte("x")), "at most")
	expect(t, r.Swap(ctx, "left"+register.ScratchMark, "", []byte("x")), "") // it gives way
	for i := range MaxRecords {
		expect(t, r.Swap(ctx, fmt.Sprint(i), "", []byte("x")), "")
	}
	expect(t, r.Swap(ctx, "more", "", []byte("x")), "records already")
	_, err := store.Add(ctx, "web")
	expect(t, err, ErrExists.Error())
}

func TestMemoryWith200Clusters(t *testing.T) {
	tier.Release(t)
	ctx, root := t.Context(), t.TempDir()
	store := must(OpenOrCreate(root + Directory))
	server := exec.CommandContext(ctx, labtest.Binary(t), "--root", root, "witness", "serve", "--listen", "127.0.0.1:0")
	log := bufio.NewReader(must(server.StderrPipe()))
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Wait() })
	address := regexp.MustCompile(`127\.0\.0\.1:\d+`).FindString(must(log.ReadString('\n')))

	var clusters sync.WaitGroup
	places := make(chan struct{}, MaxPerAddress/2) // all clusters have one address here
	var all []register.Register
	for i := range 200 {
		all = append(all, connect(address, must(store.Add(ctx, fmt.Sprint("c", i)))))
	}
	for i, r := range all {
		clusters.Go(func() {
			var last []byte
			for round := range 10 {
				places <- struct{}{}
				data, version, err := r.Read(ctx, registertest.Name)
				if err == nil && string(data) != string(last) {
					err = fmt.Errorf("read %q, want %q", data, last)
				}
				last = fmt.Appendf(nil, "%400d %d", i, round)
				expect(t, errors.Join(err, r.Swap(ctx, registertest.Name, version, last)), "")
				<-places
			}
		})
	}
	clusters.Wait()
	status := must(os.ReadFile(fmt.Sprintf("/proc/%d/status", server.Process.Pid)))
	peak := must(strconv.Atoi(string(regexp.MustCompile(`VmHWM:\s*(\d+)`).FindSubmatch(status)[1])))
	if t.Logf("peak RSS: %d KiB", peak); peak >= 50<<10 {
		t.Error("that is not under 50 MiB")
	}
}

func TestRotationKeepsTheRecord(t *testing.T) {
	ctx := t.Context()
	store, address, _ := serve(t, t.TempDir())
	first := connect(address, must(store.Add(ctx, "web")))
	rotate := func(force bool) (token string, err error) {
		err = store.Rotate(ctx, "web", force, func(s string) error { token = s; return nil })
		return token, err
	}
	expect(t, store.Rotate(ctx, "web", false, func(string) error { return fmt.Errorf("disk full") }), "disk full")
	expect(t, store.FinishRotation(ctx, "web"), "only one token")
	must(rotate(false))
	second := connect(address, must(rotate(true)))
	_, err := rotate(false)
	expect(t, err, "already has a new token")
	expect(t, first.Swap(ctx, registertest.Name, "", []byte("both")), "")
	expect(t, store.FinishRotation(ctx, "web"), "")
	registertest.Expect(t, second, []byte("both"))
	expect(t, first.Check(ctx, registertest.Name), "revoked")

	third := connect(address, must(rotate(false)))
	expect(t, store.Remove(ctx, "web"), "")
	expect(t, second.Check(ctx, registertest.Name), "revoked")
	expect(t, third.Check(ctx, registertest.Name), "revoked")
	_, err = rotate(false)
	expect(t, err, ErrUnknown.Error())
}
