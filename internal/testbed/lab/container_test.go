package lab_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

const (
	shopImage       = lab.Registry + "/shop:1"
	containerLimit  = 2 * time.Minute
	containerConfig = "/root/cluster.hcl"
)

// containerLab is a cluster of three hosts with podman. Its commands run on host1.
type containerLab struct {
	testing.TB
	*lab.Lab
}

func newContainerLab(t testing.TB, up func(testing.TB, lab.Spec) *lab.Lab) containerLab {
	labtest.NeedPrograms(t, lab.ContainerPrograms...)
	c := containerLab{t, up(t, lab.Spec{Nodes: 3, Links: 1})}
	c.must(c.ConfigurePodman(t.Context()))
	c.must(c.Form(t.Context(), "patient"))
	return c
}

func (c containerLab) must(err error) {
	c.Helper()
	if err != nil {
		c.Fatal(err)
	}
}

func (c containerLab) on(host, script string) string {
	c.Helper()
	return labtest.Shell(c.TB, c.Lab, host, script)
}

// shows runs commands, whatever their exit codes, and expects texts in their output.
func (c containerLab) shows(script string, want ...string) string {
	c.Helper()
	out := c.on("host1", "{ "+script+"; } 2>&1 || echo exit $?")
	c.Logf("# %s\n%s", script, out)
	if slices.ContainsFunc(want, func(w string) bool { return !strings.Contains(out, w) }) {
		c.Fatalf("that does not show %q", want)
	}
	return out
}

func (c containerLab) await(host, script, want string) {
	c.Helper()
	out := ""
	_, err := c.AwaitEvery(c.Context(), containerLimit, 300*time.Millisecond, script+" shows "+want, func(*client.Status) bool {
		out, _ = c.Shell(c.Context(), host, "{ "+script+"; } 2>&1 || true") // the host may be booting
		return strings.Contains(out, want)
	})
	if err != nil {
		c.Fatalf("%v\n%s", err, out)
	}
}

func (c containerLab) write(resources string) {
	c.must(c.WriteFile(c.Context(), "host1", containerConfig, c.BaseConfig("patient")+resources))
}

// apply applies the written file, and waits for the outcome.
func (c containerLab) apply(want ...string) {
	c.Helper()
	c.shows("ha apply --yes "+containerConfig+" && ha wait --timeout 4m && echo settled", append(want, "settled")...)
}

const askShop = "curl -s --noproxy '*' -m 2 http://127.0.0.1/"

// serve expects what each node answers, "-" for nothing.
func (c containerLab) serve(want string) {
	c.Helper()
	if got := c.answers(); got != want {
		c.shows("ha status; ha events")
		c.Fatalf("the nodes serve %q, want %q", got, want)
	}
}

func (c containerLab) answers() string {
	var words []string
	for _, host := range c.Nodes() {
		words = append(words, c.on(host, askShop+" || echo -"))
	}
	return strings.Join(words, " ")
}

func shop(params string) string {
	return "resource \"shop\" {\n agent = \"ha:container\"\n params = { " + params + " }\n op \"start\" { timeout = \"20s\" }\n check { http = \"/\" }\n}\n"
}

const shopOnHost1 = "location \"home\" {\n resource = \"shop\"\n node = \"host1\"\n score = 100\n}\n"

func TestContainerRecovers(t *testing.T) {
	tier.CI(t)
	for name, up := range map[string]func(testing.TB, lab.Spec) *lab.Lab{"plain": labtest.Up, "systemd": labtest.UpWithSystemd} {
		t.Run(name, func(t *testing.T) {
			c := newContainerLab(t, up)
			c.must(c.StartRegistry(t.Context(), ""))
			c.must(c.PushImage(t.Context(), "shop:1", "one", "STOPSIGNAL SIGRTMIN+3"))
			c.on("host1", "mkdir /srv/shop")
			c.on("host2", "mkdir /srv/shop")
			// The image has no /bin/true, and neither a monitor nor a check is due during the test.
			c.write(`resource "shop" {
  agent = "ha:container"
  params = {
    image        = "` + shopImage + `"
    command      = "sh -c 'trap \"echo got 37 >/data/signal\" 37; echo says $WORD; httpd -f -h /www & while kill -0 $!; do wait; done; exit 9'"
    volumes      = "/srv/shop:/data"
    environment  = "WORD='a b'"
    stop_timeout = "2s"
  }
  meta = { data = "!/srv/shop" } # Each host has its own, for the file of the signal.
  op "monitor" { interval = "1h" }
}
` + shopOnHost1)
			c.apply(`on host3: "/srv/shop" does not exist`)
			c.await("host1", askShop, "one")
			c.await("host3", "ha resource logs shop", "says a b")
			if out := c.shows("ps -eo args"); strings.Contains(out, "WORD=") {
				t.Error("the environment is in a command line")
			}

			pid := func() string { return c.on("host1", "pgrep -x httpd") }
			for _, victim := range []string{"-x httpd", "-f '^/usr/bin/podman .*name=ha-shop'", "-x conmon"} {
				before := pid()
				c.on("host1", "kill -9 $(pgrep "+victim+")")
				c.await("host1", "pgrep -x httpd | grep -vx "+before+" && ha wait && "+askShop, "one")
				if strings.Contains(pid(), "\n") {
					t.Fatalf("two containers run after a kill of %s", victim)
				}
				c.shows("ha resource cleanup shop; ha wait")
			}
			if events := c.shows("ha events", "the container exited with status", "podman was ended by signal 9", "conmon, which supervises the container, has died"); strings.Contains(events, "says a b") {
				t.Error("the container's output is in the replicated state")
			}

			before, daemon := pid(), c.on("host1", "pgrep -f '^/usr/sbin/ha daemon'")
			const daemons = "{ cat /var/log/ha.log || true; journalctl -u ha; } 2>&1 | grep -c 'this node takes part'"
			starts := c.on("host1", daemons)
			if name == "systemd" {
				c.on("host1", "systemctl reload ha; ha wait; systemctl kill --kill-whom=main --signal=KILL ha")
			} else {
				c.on("host1", "kill -HUP "+daemon)
			}
			c.await("host1", "test $("+daemons+") -gt "+starts+" && echo replaced", "replaced")
			c.await("host1", "ha wait && ha status", "host1  ha:container")
			if pid() != before {
				t.Error("a restart of the daemon has restarted the container")
			}

			if name == "systemd" {
				c.on("host1", "ha resource cleanup shop; ha wait; kill -9 $(systemctl show -P MainPID ha) $(pgrep -x conmon) $(pgrep -xo httpd)")
				c.await("host1", "ha events | grep -c 'conmon, which'", "2")
				c.await("host1", "ha wait && "+askShop, "one")
			}

			// The container ignores its stop signal, and podman hangs.
			c.on("host1", "rm -f /srv/shop/signal; ha resource restart shop; grep 37 /srv/shop/signal; kill -STOP $(pgrep -f '^/usr/bin/podman .*name=ha-shop')")
			c.shows("ha resource move shop host2 && ha wait && echo moved", "moved")
			c.await("host2", askShop, "one")
			c.await("host1", "echo left: $(pgrep -x 'httpd|conmon') $(podman ps -aq).", "left: .")

			c.must(c.StopRegistry(t.Context()))
			c.must(c.Crash("host2"))
			c.await("host1", askShop, "one")
			c.await("host1", "ha status", "3 of 3 nodes online")
			c.await("host2", "ha wait && ha resource move shop host2 && "+askShop, "one") // over what the crash has left
		})
	}
}

func TestContainerImages(t *testing.T) {
	tier.Release(t)
	c, ctx := newContainerLab(t, labtest.Up), t.Context()
	const password = "open-sesame-7"
	c.must(c.StartRegistry(ctx, password))
	c.must(c.PushImage(ctx, "shop:1", "one"))
	c.write(shop(`image = "` + shopImage + `"`))
	c.shows("ha apply --yes "+containerConfig, "cannot look up "+shopImage, "unauthorized", "auth_file", "exit 2")

	for host, word := range map[string]string{"host1": password, "host2": password, "host3": "wrong"} {
		c.on(host, "umask 077; echo "+word+" >/etc/registry.password")
	}
	login := `, registry_user = "` + lab.RegistryUser + `", registry_password = file("/etc/registry.password")`
	c.write(shop(`image = "` + lab.Registry + `/shop:9"` + login))
	c.shows("ha plan "+containerConfig, "manifest unknown", "exit 2")
	c.write(shop(`image = "`+shopImage+`"`+login) + shopOnHost1)
	if images := c.shows("ha plan "+containerConfig+"; podman images --all", "start  shop  on host1"); strings.Contains(images, "localhost") || strings.Contains(images, "<none>") {
		t.Error("a plan has left an image")
	}
	c.apply()
	c.serve("one - -")
	c.shows("ha config show", shopImage+"@sha256:")
	c.shows("ha config diff --exit-code "+containerConfig+" && ha config show >/root/shown.hcl && ha apply --yes /root/shown.hcl", "no configuration changes")
	c.apply("no configuration changes")
	c.on(lab.Client, "kill -STOP $(cat /run/registry.pid)")
	c.apply("no configuration changes", "keeps its digest")
	c.on(lab.Client, "kill -CONT $(cat /run/registry.pid)")

	// No spare has the image: that is reported, and a failover starts nothing until one has it.
	c.await("host1", "ha status", "host3 could not start shop: it lacks its image (unauthorized")
	c.must(c.StopRegistry(ctx))
	c.on("host2", "podman image prune --all --force")
	c.await("host1", "ha status", "host2 could not start shop: it lacks its image (dial tcp")
	c.await("host1", "ha ready || echo unready", "unready")
	c.shows("ha ready", "lacks its image", "exit 3")
	c.apply("no configuration changes", "keeps its digest")
	c.shows("ha node standby host1; ha wait; ha status", "lacks its image")
	c.serve("- - -")
	c.must(c.StartRegistry(ctx, password))
	c.await("host2", askShop, "one")
	c.on("host3", "echo "+password+" >/etc/registry.password")
	c.await("host1", "ha node online host1; ha wait; ha ready && echo is ready", "is ready")
	c.await("host1", "ha "+labtest.Check, "HA OK") // a failed start would remain as a warning

	// The tag moves, and the node that runs the container cannot pull.
	c.must(c.PushImage(ctx, "shop:1", "two"))
	c.on("host1", "echo wrong >/etc/registry.password")
	c.apply("has moved from sha256:", "after the pull")
	c.serve("one - -")
	c.await("host1", "ha status", "shop keeps running its former version, because host1 lacks")
	c.on("host1", "echo "+password+" >/etc/registry.password")
	c.await("host1", askShop, "two")

	c.must(c.StopRegistry(ctx))
	for _, host := range c.Nodes() {
		c.await(host, "podman images", "ha-previous")
		c.on(host, "podman image prune --force")
	}
	c.shows("ha config rollback --yes; ha wait; ha resource move shop host3; ha wait")
	c.serve("- - one")
	for _, host := range c.Nodes() {
		if found := c.on(host, "grep -rl -e "+password+" -e $(printf %s "+lab.RegistryUser+":"+password+" | base64) /var/lib/ha /run/ha /var/log/ha.log || true"); found != "" {
			t.Errorf("the password is in %s on %s", found, host)
		}
	}
}

func TestLocalContainerImage(t *testing.T) {
	tier.Release(t)
	c := newContainerLab(t, labtest.Up)
	const namedVolume = "/var/lib/containers/storage/volumes/data"
	withVolume := shop(`image = "localhost/shop:1", volumes = "data:/data"`)
	c.write(withVolume)
	c.shows("ha plan "+containerConfig, "no node has it", "podman load", "exit 2")
	c.must(c.BuildImage(t.Context(), "host2", "localhost/shop:1", "one"))
	c.apply("on host1, host3: it lacks its image", `the named volume "data" stays on its node`)
	c.serve("- one -")
	c.await("host1", "ha ready || echo unready", "unready")
	c.on("host2", "podman save -o "+lab.SharedDisk+"/shop.tar localhost/shop:1")
	c.on("host3", "podman load -i "+lab.SharedDisk+"/shop.tar")
	c.await("host1", "ha status", namedVolume+" is not the file system that last served")
	c.write(strings.Replace(withVolume, "{\n", "{\n meta = { data = \"!"+namedVolume+"\" }\n", 1))
	c.apply()
	c.await("host3", "ha resource move shop host3; ha wait; "+askShop+" | sed s,^,serves.,", "serves.one")

	c.must(c.BuildImage(t.Context(), "host3", "localhost/shop:1", "two"))
	c.apply("the newest, on host3, is used")
	c.serve("- - two")
	c.await("host3", "podman images", "ha-previous")
	c.on("host3", "podman image prune --force; ha config rollback --yes; ha wait")
	c.serve("- - one")

	c.on("host2", "cp /etc/containers/storage.conf /root; echo broken >/etc/containers/storage.conf")
	c.await("host1", "ha status", "podman fails")
	c.on("host2", "cp /root/storage.conf /etc/containers")

	c.shows("ha config set resource.shop.params.options=--BOGUS=1 --yes")
	c.await("host1", "ha events | grep 'start of shop failed.*podman: '", "BOGUS")
	c.shows("ha config set resource.shop.params.options=-d --yes", "-d is not allowed", "exit 2")
}

func TestContainerRollingUpdate(t *testing.T) {
	tier.Release(t)
	c, ctx := newContainerLab(t, labtest.Up), t.Context()
	c.must(c.StartRegistry(ctx, ""))
	c.must(c.PushImage(ctx, "shop:1", "one"))
	c.write(shop(`image = "`+shopImage+`"`) + `clone "site" { resource = "shop" }`)
	c.apply()
	c.serve("one one one")
	c.must(c.PushImage(ctx, "shop:1", "two"))
	c.apply("one instance at a time")
	c.serve("two two two")
	down, stops := 0, 0
	for line := range strings.Lines(c.shows("ha events | sed -n '/rolling update of site begins/,$p'", "the restart of site is complete")) {
		if strings.Contains(line, " stopped on ") {
			down, stops = down+1, stops+1
		} else if strings.Contains(line, " started on ") {
			down--
		}
		if down > 1 {
			t.Fatal("two instances were down at once")
		}
	}
	if stops != 3 {
		t.Fatalf("the events show %d stops, want 3", stops)
	}

	c.must(c.PushImage(ctx, "shop:1", "broken"))
	c.apply()
	c.await("host1", "ha status", "the update of shop has halted")
	c.await("host1", "ha events", "exited with status 3 before")
	c.serve("- two two")
	before := c.on("host3", "p=$(pgrep -x httpd); kill -9 $p; echo $p")
	c.await("host3", "pgrep -x httpd | grep -vx "+before+" && "+askShop, "two")

	c.must(c.StopRegistry(ctx))
	before = c.on("host2", "pgrep -x httpd")
	c.shows("ha config rollback --yes")
	c.await("host1", askShop, "two")
	c.shows("ha wait; ha status; ha events")
	if c.serve("two two two"); c.on("host2", "pgrep -x httpd") != before {
		t.Error("the rollback has restarted an instance that was never updated")
	}

	// An instance that keeps failing is no spare.
	c.must(c.StartRegistry(ctx, ""))
	c.apply()
	c.serve("- two two")
	c.write("")
	c.shows("ha plan "+containerConfig, "- clone site")
	c.shows("ha node standby host3; ha node standby host2", "no other node can serve site")
}

// manyContainers returns n containers that prefer host1, and serve on ports from 8001.
func manyContainers(n int) (config string) {
	for i := 1; i <= n; i++ {
		config += fmt.Sprintf(`resource "c%d" {
  agent  = "ha:container"
  params = { image = %q, command = "httpd -f -h /www -p %d", options = "--init" }
}
location "c%[1]d-home" {
  resource = "c%[1]d"
  node     = "host1"
  score    = 100
}
`, i, shopImage, 8000+i)
	}
	return config
}

// BenchmarkContainerRecovery compares the downtime of a killed container with the time from a
// plain 'podman run' of the same image to its first connection. It reports the medians.
func BenchmarkContainerRecovery(b *testing.B) {
	c := newContainerLab(b, labtest.Up)
	c.must(c.BuildImage(b.Context(), "host1", "localhost/shop:1", "one"))
	c.write(`resource "shop" {
  agent  = "ha:container"
  params = { image = "localhost/shop:1" }
}`)
	c.on("host1", "ha apply --yes "+containerConfig+"; ha wait")
	// It forks nothing while it waits, because that would compete with podman.
	const script = `exec 9<> <(:); open() { { : <>/dev/tcp/127.0.0.1/$1; } 2>/dev/null; }; nap() { read -t 0.002 -u 9 || true; }
since() { until open $1; do nap; done; echo $((${EPOCHREALTIME/./} - began)); }
until open 80; do nap; done; pid=$(pgrep -x httpd)
began=${EPOCHREALTIME/./}; kill -9 $pid; while kill -0 $pid 2>/dev/null; do nap; done; since 80
{ ha resource cleanup shop; ha wait; } >/dev/null 2>&1
began=${EPOCHREALTIME/./}; podman run --rm --init --network host --cgroups disabled localhost/shop:1 httpd -f -p 81 >/dev/null 2>&1 & since 81
kill $!; wait`
	var killed, plain []float64
	for b.Loop() {
		var k, p float64
		_, err := fmt.Sscan(labtest.Output(b, c.Lab, "host1", "bash", "-ec", script), &k, &p)
		c.must(err)
		killed, plain = append(killed, k/1000), append(plain, p/1000)
	}
	median := func(all []float64) float64 { return slices.Sorted(slices.Values(all))[len(all)/2] }
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(median(killed), "ms/recovery")
	b.ReportMetric(median(plain), "ms/podman-run")
	b.ReportMetric(median(killed)/median(plain), "ratio")
}

func TestContainerKeepsItsLastGoodImage(t *testing.T) {
	tier.Release(t)
	c := newContainerLab(t, labtest.Up)
	c.write(shop(`image = "localhost/shop:1"`))
	for i, version := range []string{"one", "two", "three"} {
		c.must(c.BuildImage(t.Context(), "host1", "localhost/shop:1", version))
		c.apply("start  shop  on host1") // the only node with the image
		if c.serve(version + " - -"); i == 0 {
			c.on("host1", "ha config show >/root/good.hcl")
			labtest.Eventually(t, 3*time.Minute, "the image is proven", func() bool { return strings.Contains(c.on("host1", "sleep 2; podman images"), "ha-good") })
		}
	}
	c.on("host1", "podman image prune --force; ha apply --yes /root/good.hcl; ha wait")
	c.serve("one - -")
}
