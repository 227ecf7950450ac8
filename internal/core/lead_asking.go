package core

import (
	"fmt"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/core/heartbeat"
)

// askHolds is for how long at least a member's request to rejoin shows that its host is up. It asks
// about every second.
const askHolds = 3 * time.Second

// asksAgain notes that a member has lost its state, and asks to rejoin from the boot that the cluster
// knows. Its services still run. It counts as lost, because it cannot be sent operations, but is not
// fenced (SAFETY.md#lost-state). It is admitted as soon as the loss is committed.
func (c *Core) asksAgain(a *cluster.Admit) *event.Refusal {
	m := c.state.Member(a.Member.Name)
	if m == nil || a.TokenHash != "" {
		return nil
	}
	if boot := a.Member.Incarnation.Boot; boot != "" && boot == m.Incarnation.Boot {
		c.lead.asks[m.Incarnation] = c.now.Mono
	}
	if m.Replaceable() {
		return nil
	}
	return event.Refuse(cluster.RefusedConflict, "%s is still considered online: if it has lost its state, it rejoins shortly; if another host has its name or a copy of its disk, stop that host", m.Name)
}

// asks reports whether a member has asked to rejoin a moment ago, or is about to. The request may have
// reached this node before it led.
func (c *Core) asks(m *cluster.Member) bool {
	at, asked := c.lead.asks[m.Incarnation]
	if s := c.boot.signs[m.Name]; s != nil && s.Sign == event.SignAsks && s.Boot != "" && s.Boot == m.Incarnation.Boot {
		at, asked = max(at, s.at), true
	}
	limit := max(askHolds, 3*c.detector.Times().Dead)
	hasAskedLately := asked && c.now.Mono-at < limit
	isAboutToAsk := c.now.Mono-c.lead.since < limit && c.comesOver(m)
	return hasAskedLately || isAboutToAsk
}

// comesOver reports whether a member is up in the boot that the cluster knows, with an ancestor of this
// lineage. After one of two voters has continued alone, the other members need time to learn of that,
// drop their state and ask to rejoin. They are not at fault.
func (c *Core) comesOver(m *cluster.Member) bool {
	v, _ := c.detector.Peer(c.now.Mono, m.Name)
	return v.Reachable && v.Packet.Boot == m.Incarnation.Boot && v.Packet.Lineage != c.identity.Lineage.ID && c.follows(&v.Packet)
}

// reviewOff raises an alarm when a member that was confirmed off is heard again in the same boot. The
// device or the administrator that confirmed it was wrong.
func (c *Core) reviewOff(m *cluster.Member, v heartbeat.View) {
	if m.State != cluster.NodeFenced || m.Cut || v.Packet.Counter != m.Incarnation.Counter || v.Packet.Boot != m.Incarnation.Boot {
		return
	}
	limit, known := c.lead.off[m.Incarnation]
	if !known {
		c.lead.off[m.Incarnation] = v.Packet.SentAt + max(c.now.Mono-v.HeardAt, 0) + c.detector.Times().Dead
		return
	}
	key := "heard/" + m.Incarnation.Cause()
	if v.Packet.SentAt <= limit || c.lead.alarmed[key] {
		return
	}
	alarm := cluster.Event{
		Kind: "alarm", Severity: "error", Node: m.Name,
		Text: fmt.Sprintf("%s was confirmed off, but is still running in the same boot: the confirmation was wrong", m.Name),
	}
	if c.state.Facts.Node(m.Name).WatchdogWaited { // A node that has stopped everything in time is not reset.
		alarm.Severity, alarm.Text = "warning", fmt.Sprintf("%s was recovered after its watchdog's waiting time, and is reachable again without a reboot: it resets itself now", m.Name)
	}
	if ofDevice := c.state.SurvivedFencing(m); ofDevice != nil {
		alarm = *ofDevice
	}
	c.lead.alarmed[key] = true
	c.trace("ALARM: %s", alarm.Text)
	c.lead.batch = append(c.lead.batch, cluster.Command{Event: &alarm})
}
