package vms

import (
	"context"
	"flag"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
)

var (
	patience = flag.Duration("patience", 5*time.Minute, "the limit of each command and wait")
	hold     = flag.Duration("hold", 0, "keep the guests of a failed test for this long")
)

func TestMain(m *testing.M) { os.Exit(labtest.Run(m)) }

// witness also answers the tests' questions, because a command is cheap there.
const witness = "host1"

// setup is what the tests' clusters differ in.
type setup struct {
	kernelOptions string
	reboots       bool // otherwise a guest that resets stays off, which fails the next wait
}

// cluster is two guests and a witness.
type cluster struct {
	setup
	t     *testing.T
	lab   *lab.Lab
	power map[string]context.Context // of the guests that should be on; it ends with QEMU
}

// newCluster boots fresh guests, installs the package, and forms a cluster without services.
func newCluster(t *testing.T, s setup) *cluster {
	if _, err := os.Stat(image + "/built-by"); err != nil {
		t.Skip("the guests' image is missing: run scripts/lab-image")
	}
	labtest.NeedPrograms(t, "qemu-system-x86_64", "qemu-img", "ssh")
	c := &cluster{setup: s, t: t, power: map[string]context.Context{}}
	c.lab = labtest.UpWithSystemd(t, lab.Spec{Nodes: 1, Links: 1})
	t.Cleanup(c.explainFailure)
	deb := labtest.Share(t, c.lab, labtest.Package(t, "deb"))
	labtest.Shell(t, c.lab, lab.Client, prepareHypervisor)
	if hasKVM() {
		c.run(lab.Client, "mknod /dev/kvm c 10 232")
	}
	c.powerOn(guests...)
	for _, guest := range guests {
		c.run(lab.Client, "ssh "+guest+" 'cat >ha.deb' <"+deb)
	}
	c.onGuests("uname -rv; dpkg -i ha.deb")

	join := regexp.MustCompile(`ha join \S+ --token \S+`).FindString
	c.run(witness, join(c.run("vm1", "ha init --name shop --link 10.77.1.11 --detection patient")))
	c.run("vm2", join(c.run(witness, "ha token")))
	c.until(witness, "ha is vm2 online")
	c.apply("")
	return c
}

// apply replaces the configuration, except for the witness's block.
func (c *cluster) apply(config string) {
	c.t.Helper()
	c.run(witness, fmt.Sprintf("cat >/tmp/cluster.hcl <<END\nnode %q { witness = true }\n%s\nEND\nha apply --yes /tmp/cluster.hcl", witness, config))
}

// awaitGreen waits until the cluster claims that a failover will work. Every fault follows it.
func (c *cluster) awaitGreen() {
	c.t.Helper()
	c.until(witness, "ha "+labtest.Check+" && ha ready")
}

// holderOf returns the only guest that has an address.
func (c *cluster) holderOf(address string) string {
	c.t.Helper()
	var holders []string
	for guest := range c.power {
		if c.run(guest, "ip -brief address show to "+address) != "" {
			holders = append(holders, guest)
		}
	}
	if len(holders) != 1 {
		c.t.Fatalf("%s is on %v, want one guest", address, holders)
	}
	return holders[0]
}

// logf uses the time zone of the guests' journals.
func (c *cluster) logf(format string, args ...any) {
	c.t.Helper()
	c.t.Log(time.Now().UTC().Format(time.TimeOnly), strings.TrimSpace(fmt.Sprintf(format, args...)))
}

// try runs a script on a guest or a lab host until a command fails, and returns all of its output.
func (c *cluster) try(host, script string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), *patience)
	defer cancel()
	args := []string{"bash", "-ec", script}
	if slices.Contains(guests, host) {
		host, args = lab.Client, []string{"ssh", host, "set -e\n" + script}
	}
	stdout, stderr, err := c.lab.Output(ctx, host, args...)
	return strings.TrimSpace(stdout + stderr), err
}

// show is try with a log entry.
func (c *cluster) show(host, script string) (string, error) {
	c.t.Helper()
	output, err := c.try(host, script)
	c.logf("%s# %s\n%s", host, script, output)
	return output, err
}

// run fails the test if the script fails.
func (c *cluster) run(host, script string) string {
	c.t.Helper()
	output, err := c.show(host, script)
	if err != nil {
		c.t.Fatal(err)
	}
	return output
}

// onGuests runs a script on both guests at once, and syncs what it wrote for the power cuts.
func (c *cluster) onGuests(script string) {
	c.t.Helper()
	var group errgroup.Group
	for _, guest := range guests {
		group.Go(func() error {
			_, err := c.show(guest, script+"\nsync")
			return err
		})
	}
	if err := group.Wait(); err != nil {
		c.t.Fatal(err)
	}
}

// until repeats a script until it succeeds.
func (c *cluster) until(host, script string) {
	c.t.Helper()
	for deadline := time.Now().Add(*patience); ; time.Sleep(time.Second) {
		for guest, power := range c.power {
			if power.Err() != nil {
				c.t.Fatalf("%s has reset or failed to start: %v", guest, context.Cause(power))
			}
		}
		output, err := c.try(host, script)
		if err == nil {
			c.logf("%s# %s\n%s", host, script, output)
			return
		}
		if time.Now().After(deadline) {
			c.t.Fatalf("after %v, this still fails:\n%s# %s\n%s\n%v", *patience, host, script, output, err)
		}
	}
}

const describeGuest = `set +e
uptime
ip -brief address
systemctl --failed --no-legend
tail -n 30 /run/ha/postgres-server/*.log /var/log/redis/*.log /var/log/nginx/error.log
journalctl --lines 40 --grep denied
journalctl --lines 40 --priority warning
journalctl --lines 100 --unit ha`

func (c *cluster) explainFailure() {
	if !c.t.Failed() {
		return
	}
	c.show(witness, "set +e; ha status; ha ready; ha events")
	for _, guest := range guests {
		c.logf("console of %s:\n%s", guest, c.console(guest))
		if power, on := c.power[guest]; on && power.Err() == nil {
			c.show(guest, describeGuest)
		}
	}
	if *hold > 0 {
		c.logf("to log in: ha lab exec --name %s client -- ssh vm1", c.lab.Spec.Name)
		time.Sleep(*hold)
	}
}
