package core

import (
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// A node that fences without a majority cannot commit that. It keeps a record with its identity,
// which outlasts a reboot and a rejoin, and adds it to the history once there is a leader.

// maxRecords bounds the records that wait for a leader; the oldest go first.
const maxRecords = 32

// setRecords replaces the records. The former list may be on its way to the disk.
func (c *Core) setRecords(edit func([]cluster.Fencing) []cluster.Fencing) {
	records := edit(slices.Clone(c.identity.Calls))
	c.identity.Calls = records[max(0, len(records)-maxRecords):]
}

// recordIntent notes a fencing before its device is called.
func (c *Core) recordIntent(f cluster.Fencing) {
	c.setRecords(func(records []cluster.Fencing) []cluster.Fencing { return append(records, f) })
	c.disk.identity = true
}

// forgetRecord drops the record of a fencing that the log tells of anyway, or that called no device.
func (c *Core) forgetRecord(id uint64) {
	c.setRecords(func(records []cluster.Fencing) []cluster.Fencing {
		return slices.DeleteFunc(records, func(f cluster.Fencing) bool { return f.Open() && f.ID == id })
	})
}

// recordEnd notes the result of a fencing. Failures in a row make one record.
func (c *Core) recordEnd(end cluster.FenceEnd) {
	c.disk.identity = true
	if end.Result == cluster.FencingAbandoned {
		c.forgetRecord(end.ID)
		return
	}
	c.setRecords(func(records []cluster.Fencing) []cluster.Fencing {
		i := slices.IndexFunc(records, func(f cluster.Fencing) bool { return f.Open() && f.ID == end.ID })
		if i < 0 {
			return records
		}
		f := &records[i]
		f.Result, f.Device, f.Attempts, f.Error, f.Ended = end.Result, end.Device, end.Attempts, end.Error, c.now.Wall
		f.Failed = c.storable(end.Failed)
		if i == 0 {
			return records
		}
		before := &records[i-1]
		bothFailed := f.Result == cluster.FencingFailed && before.Result == cluster.FencingFailed
		if bothFailed && before.Target == f.Target && before.Error == f.Error {
			before.Attempts, before.Ended, before.Failed = before.Attempts+f.Attempts, f.Ended, f.Failed
			return slices.Delete(records, i, i+1)
		}
		return records
	})
}

// closeRecords ends those that a former daemon left open.
func (c *Core) closeRecords() {
	c.setRecords(func(records []cluster.Fencing) []cluster.Fencing {
		for i := range records {
			if f := &records[i]; f.Open() {
				f.Result, f.Ended = cluster.FencingFailed, f.Begun
				f.Error = "no result: " + c.self.Node + " was reset, or its daemon ended, before the device answered; the device may have acted"
			}
		}
		return records
	})
}

// submitRecords asks the leader to add the ended records to the history, until that has them.
func (c *Core) submitRecords() {
	if len(c.identity.Calls) == 0 || !c.online() {
		return
	}
	if recorded := func(f cluster.Fencing) bool { return c.state.HasRecord(&f) }; slices.ContainsFunc(c.identity.Calls, recorded) {
		c.setRecords(func(records []cluster.Fencing) []cluster.Fencing { return slices.DeleteFunc(records, recorded) })
		c.disk.identity = true
	}
	if c.now.Mono < c.solo.submitAt || !c.quorate() || c.state.FormatInUse() < cluster.FormatSuspects {
		return
	}
	var commands []cluster.Command
	for _, f := range c.identity.Calls {
		if !f.Open() {
			commands = append(commands, cluster.Command{Called: &f})
		}
	}
	if commands != nil {
		c.solo.submitAt = c.now.Mono + requestTime
		c.requested(event.Requested{Request: event.Request{Commands: commands}})
	}
}
