package crm

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/compat/cib"
)

// stonithAdmin fences nodes, and tells of fence devices and of what was fenced.
func stonithAdmin(c *call) error {
	reboot := c.flags.StringP("reboot", "B", "", "reset this node")
	off := c.flags.StringP("fence", "F", "", "power off this node")
	confirm := c.flags.StringP("confirm", "C", "", "confirm that this node is off; verify that first")
	history := c.flags.StringP("history", "H", "", "show the fencing history of this node (* for all nodes)")
	last := c.flags.StringP("last", "h", "", "show when this node was last fenced")
	list := c.flags.StringP("list", "l", "", "list the devices that can fence this node")
	registered := c.flags.BoolP("list-registered", "L", false, "list all fence devices")
	format := c.flags.String("output-as", "text", "text or xml")
	tolerance := c.flags.String("tolerance", "0", "skip if the same action succeeded within this time and the node has not rejoined")
	c.flags.BoolP("quiet", "q", false, "has no effect")
	for _, x := range [][2]string{{"timeout", "t"}, {"tag", "T"}, {"delay", "y"}} {
		c.flags.StringP(x[0], x[1], "", "has no effect")
	}
	if _, err := c.parse(); err != nil {
		return err
	}
	actions := []string{"reboot", "fence", "confirm"}
	if err := cmp.Or(c.oneCommand(actions), c.oneValue(actions...)); err != nil {
		return err
	}
	recent, err := settings.ParseSeconds(*tolerance)
	if err != nil {
		return fail(exitUsage, "--tolerance: %v", err)
	}
	request := func(r client.Request) error {
		r.By = c.requester()
		return c.connected(func(ctx context.Context, daemon *client.Client) error {
			_, err := daemon.Request(ctx, r)
			return err
		})
	}
	switch {
	case *reboot != "":
		return c.fence(&client.FenceRequest{Node: *reboot, Action: cluster.FenceReboot}, recent, request)
	case *off != "":
		return c.fence(&client.FenceRequest{Node: *off, Action: cluster.FenceOff}, recent, request)
	case *confirm != "":
		return request(client.Request{Confirm: *confirm})
	case *registered, *list != "":
		status, err := c.status()
		if err != nil {
			return err
		}
		count := 0
		for _, d := range status.Devices {
			if *registered || strings.Contains(" "+strings.Join(d.Fences, " ")+" ", " "+*list+" ") {
				fmt.Fprintln(c.out, d.ID)
				count++
			}
		}
		fmt.Fprintf(c.out, "%s found\n", plural(count, "fence device"))
		return nil
	case *history == "" && *last == "":
		return fail(exitUsage, "specify an action:\n%s", c.flags.FlagUsages())
	}
	s, err := c.openLive(false)
	if err != nil {
		return err
	}
	m := &monitor{sections: map[string]bool{"fencing-failed": true, "fencing-pending": true, "fencing-succeeded": true}}
	if err := m.see(s); err != nil {
		return err
	}
	var wanted []cluster.Fencing
	for _, f := range m.fencings {
		if *history == "*" || strings.EqualFold(f.Target.Node, *history+*last) {
			wanted = append(wanted, f)
		}
	}
	if m.fencings = wanted; *last != "" && len(wanted) > 1 {
		m.fencings = wanted[len(wanted)-1:]
	}
	if *format == "xml" {
		c.printXML(func(root *cib.Tree) { m.fencingXML(root.Add(cib.NewTree("fence_history"))) })
		return nil
	}
	o := &outline{}
	m.fencingText(o)
	fmt.Fprint(c.out, o.b.String())
	return nil
}

// fencePatience is how long it may take until a fencing has ended.
const fencePatience = 2 * time.Minute

// fence has a node fenced, and waits for the end, as callers rely on it. The same
// fencing is not repeated if it has succeeded within the recent time, and the node has not come back.
func (c *call) fence(f *client.FenceRequest, recent time.Duration, request func(client.Request) error) error {
	s, err := c.openLive(false)
	if err != nil {
		return err
	}
	if m := s.seen.State.Member(f.Node); m != nil && m.Off() && slices.ContainsFunc(s.seen.State.Fencings, func(x cluster.Fencing) bool {
		age := now().Sub(x.Ended)
		return x.Target == m.Incarnation && x.Action == f.Action && succeeded(&x) && !x.Void && age >= 0 && age < recent
	}) {
		return nil
	}
	first := s.seen.State.NextFence
	if err := request(client.Request{Fence: f}); err != nil {
		return err
	}
	for deadline := now().Add(fencePatience); now().Before(deadline); time.Sleep(200 * time.Millisecond) {
		if s, err = c.openLive(false); err != nil {
			return err
		}
		for i := range s.seen.State.Fencings {
			x := &s.seen.State.Fencings[i]
			if x.Target.Node != f.Node || x.ID < first || x.Open() {
				continue
			}
			if succeeded(x) {
				return nil
			}
			return fail(exitError, "%s was not fenced: %s", f.Node, x.Error)
		}
	}
	return fail(exitTimeout, "%s is not fenced yet", f.Node)
}

func succeeded(f *cluster.Fencing) bool {
	return f.Result == cluster.FencingOK || f.Result == cluster.FencingConfirmed
}
