package faults_test

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"linuxha/internal/testbed/faults"
	"linuxha/internal/testbed/judge"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/shop"
	"linuxha/internal/testbed/tier"
)

// TestComposeFaults plays its rows one after another on one cluster, because each host has to boot Docker.
func TestComposeFaults(t *testing.T) {
	tier.Release(t)
	h := shop.Up(t, "patient")
	h.On("host1", shop.Protect)
	written := &shopWrites{serials: map[string][]string{}}
	judged := faults.Observe(t, h.Lab, faults.Service{
		Name: "shop", Nodes: 2, Preset: "patient",
		Requests: map[string]faults.Request{"order": written.order},
	})
	for _, row := range composeFaults {
		h.AwaitGreen()
		isComplete := judged.Run(row.name, func(t *testing.T, step *judge.Step) {
			c := composeTrial{Hosts: shop.Hosts{T: t, Lab: h.Lab}}
			c.holder, c.spare = c.Roles()
			step.Detection = max(step.Detection, row.detection)
			row.play(c)
			c.AwaitGreen()
			c.requireOneCopy()
			written.audit(c.Hosts)
		})
		if !isComplete {
			break
		}
	}
	for _, node := range h.Lab.Nodes() {
		if leaks := h.On(node, findPassword); leaks != "" {
			t.Errorf("a value of .env has reached these files of %s:\n%s", node, leaks)
		}
	}
}

// findPassword searches all that the cluster says and stores. Only the pushed copy of .env itself may have
// the value, and only root may read that.
const findPassword = `mkdir /root/said; cd /root/said
ha report report.tar.gz >progress 2>&1 || test $? = 3; tar -xf report.tar.gz
for command in 'events --last 1000' 'status --json' ready 'config show' 'resource logs shop'; do
	ha $command >"$command" 2>&1 || true
done
journalctl -u ha >journal
find . /var/lib/ha /run/ha -type f ! \( -path '/var/lib/ha/files/shop/*' -user root -perm 600 \) -exec grep -l ` + shop.Password + ` {} + 2>/dev/null || true`

// shopWrites are the acknowledged ones of each kind.
type shopWrites struct {
	mu      sync.Mutex
	serials map[string][]string
}

// order stores an upload and a row. The judge takes a service for up while any kind of request is served, so
// separate uploads would hide a part of the time without a database.
func (w *shopWrites) order(ctx context.Context, dial faults.Dial, serial int) error {
	for _, kind := range []string{"upload", "row"} {
		if _, err := askNotes(ctx, dial, fmt.Sprintf("cgi-bin/%s?%d", kind, serial)); err != nil {
			return err
		}
		w.mu.Lock()
		w.serials[kind] = append(w.serials[kind], strconv.Itoa(serial))
		w.mu.Unlock()
	}
	return nil
}

func (w *shopWrites) audit(h shop.Hosts) {
	w.mu.Lock()
	acknowledged := maps.Clone(w.serials)
	w.mu.Unlock()
	for kind, serials := range acknowledged {
		stored := map[string]bool{}
		for word := range strings.FieldsSeq(h.On(lab.Client, "get cgi-bin/"+kind+"s")) {
			stored[word] = true
		}
		if lost := slices.DeleteFunc(slices.Clone(serials), func(serial string) bool { return stored[serial] }); len(lost) > 0 {
			h.T.Errorf("%d of %d acknowledged %ss are lost, such as %s", len(lost), len(serials), kind, lost[0])
		}
	}
}

// composeTrial is the cluster at the beginning of a row.
type composeTrial struct {
	shop.Hosts
	holder, spare string
}

func (c composeTrial) requireOneCopy() {
	_, spare := c.Roles()
	c.Await(spare, `test -z "$(docker ps -aq)"`)
}

// shows waits until the status has a text.
func (c composeTrial) shows(text string) {
	c.T.Helper()
	c.Await(c.holder, "ha status | tr -s ' \n' ' ' | grep -F '"+text+"'")
}

// showsUnfitSpare waits until the cluster no longer promises a failover, for a reason.
func (c composeTrial) showsUnfitSpare(reason string) {
	c.T.Helper()
	c.shows(reason)
	c.Await(c.holder, "! ha ready")
}

// serves waits until a node serves a version of the application.
func (c composeTrial) serves(node, version string) {
	c.T.Helper()
	c.Await(node, "ip address | grep -w "+shop.Address+"; get | grep -x "+version)
}

// keeps runs a part of a row, during which the container of a service must stay the same process on the holder.
func (c composeTrial) keeps(service string, part func()) {
	c.T.Helper()
	before := c.On(c.holder, "pid "+service)
	part()
	if after := c.On(c.holder, "pid "+service); after != before {
		c.T.Errorf("%s had the process %s, and now has %s", service, before, after)
	}
}

// restarts runs a script on the holder, after which a service must get a new process there.
func (c composeTrial) restarts(service, script string) {
	c.T.Helper()
	before := c.On(c.holder, "pid "+service)
	c.On(c.holder, script)
	c.Await(c.holder, fmt.Sprintf("now=$(pid %s); test $now != 0; test $now != %s; get", service, before))
}

func (c composeTrial) version() string { return c.On(lab.Client, "get") }

// move has the spare serve the same version.
func (c composeTrial) move() {
	c.T.Helper()
	version := c.version()
	c.Await(c.holder, "ha ready")
	c.On(c.holder, "ha resource move shop "+c.spare+"; ha resource clear shop")
	c.serves(c.spare, version)
}
