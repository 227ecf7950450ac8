package vms

import (
	"fmt"
	"strings"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
)

// store describes how a service's own client keeps numbers in it.
type store struct {
	client string // a command that reads statements
	write  string // a statement that stores $n, and returns it
	read   string // a statement that returns all numbers
}

// writer stores unique numbers until the test ends, and lists those that were confirmed.
type writer struct {
	store
	*cluster
}

// One connection carries many writes, because a login is slow in a guest.
const writeForever = `
for ((session = 1; ; session++)); do
	for ((n = session * 10000; ; n++)); do echo "%s" || break; sleep 0.05; done | timeout 30 %s
	sleep 1
done | grep --line-buffered -xE '[0-9]+' >>/tmp/confirmed`

func (c *cluster) startWriter(s store) writer {
	c.t.Helper()
	c.run(lab.Client, "touch /tmp/confirmed")
	labtest.Serve(c.t, c.lab, lab.Client, "bash", "-c", fmt.Sprintf(writeForever, s.write, s.client))
	w := writer{s, c}
	w.verify()
	return w
}

// awaitWrites waits until the service confirms further writes.
func (w writer) awaitWrites() {
	w.t.Helper()
	before := labtest.Shell(w.t, w.lab, lab.Client, "wc -l </tmp/confirmed")
	w.until(lab.Client, "(($(wc -l </tmp/confirmed) > "+before+" + 20))")
}

// verify requires that the service takes writes, and has all that it has ever confirmed.
func (w writer) verify() {
	w.t.Helper()
	w.awaitWrites()
	w.until(lab.Client, fmt.Sprintf("sort /tmp/confirmed >/tmp/expected; timeout 30 %s <<<%q >/tmp/stored", w.client, w.read))
	if lost := strings.Fields(w.run(lab.Client, "sort /tmp/stored | comm -23 /tmp/expected -")); len(lost) > 0 {
		w.t.Fatalf("%d confirmed writes are lost", len(lost))
	}
}

// victim returns the holder of an address, once the cluster is green and writes are flowing.
func (w writer) victim(address string) string {
	w.t.Helper()
	w.awaitGreen()
	holder := w.holderOf(address)
	w.awaitWrites()
	return holder
}

// surviveBlackout cuts the power of all three hosts. The witness keeps its page cache, so it returns
// only when the guests have shown what their own disks hold.
func (w writer) surviveBlackout() {
	w.t.Helper()
	w.awaitGreen()
	w.awaitWrites()
	w.cutPower(guests...)
	if err := w.lab.Crash(witness); err != nil {
		w.t.Fatal(err)
	}
	w.powerOn(guests...)
	w.verify()
	if err := w.lab.Start(witness); err != nil {
		w.t.Fatal(err)
	}
	w.awaitGreen()
}
