// Package volume has the rules that keep a mirrored volume from losing an acknowledged write. A volume
// is two copies of a disk, which DRBD 8.4 mirrors. DRBD's own states are not enough to choose the copy
// to promote, because a stale copy can call itself UpToDate. So the cluster's log has a [Record] of the
// copies that are current, and DRBD does nothing that could leave one behind until the log has
// accepted a [Change]. docs/internals/SAFETY.md gives the reason for each rule.
//
// The package has two halves. [Apply] and the functions in record.go change the record, and only
// cluster.State.Apply calls them. A [Driver] decides what one node does next. The agent and the simulator
// run the same Driver, and differ only in their [Device].
//
// # Running a driver
//
// A daemon has one Driver for each volume, and takes one step at a time:
//
//	for {
//		view := cluster.VolumeView(state, id, node) // the newest state, read before each step
//		view.CanCommit, view.Now = local.CanCommit(), monotonicTime
//		switch step := driver.Next(goal, view, device); step.Kind {
//		case volume.Act:
//			driver.Perform(device)
//		case volume.Propose:
//			driver.Committed(node.Commit(ctx, cluster.VolumeCommand(id, incarnation, step.Change)))
//		case volume.AskPeer:
//			driver.Answered(answerOfPeer) // from the peer's Driver.Answer; the zero Answer if that fails
//		case volume.Wait:
//			// Sleep until the state, the goal or DRBD changes, a handler calls, or step.Pause has passed.
//		case volume.Done, volume.Fail:
//			// Complete the operation, and set the goal to Maintain.
//		}
//	}
//
// The goal is the operation under way, and otherwise [Maintain]. The loop also runs in maintenance, and
// from the start of the daemon, because a frozen primary waits for it.
//
// A Driver is not safe for concurrent use. Its lock must not be held during a commit or a question to
// the peer, because the peer may be asking at the same time. A Driver keeps nothing that must outlast
// its daemon.
package volume
