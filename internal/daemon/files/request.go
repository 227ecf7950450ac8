package files

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"linuxha/client"
	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
)

// CarryOut carries out 'ha files'.
func (f *Feature) CarryOut(ctx context.Context, by string, r client.FilesRequest, tell func(client.FilesUpdate)) error {
	if r.Action == client.FilesDiff {
		plan, err := f.keeper.Diff(ctx, r)
		if err == nil {
			tell(client.FilesUpdate{Plan: plan})
		}
		return err
	}
	began, undoesEdits := false, false
	version, err := f.keeper.Push(ctx, r, func(u client.FilesUpdate) {
		began = began || u.Step != ""
		undoesEdits = undoesEdits || u.Plan != nil && u.Plan.UndoesEdits
		tell(u)
	})
	if !began {
		return err
	}
	e := cluster.Event{Kind: "node", Details: cluster.Ordered(by), Text: fmt.Sprintf("the %s of the files %s by %s ", r.Action, r.Set, by)}
	switch {
	case err != nil:
		e.Severity, e.Text = "warning", e.Text+"has failed" // the error may quote a file
	case undoesEdits:
		e.Text += "has undone the edits on " + f.host.Node
	default:
		e.Text += fmt.Sprintf("has installed version %d on %s", version.Number, strings.Join(version.Nodes, ", "))
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), plugin.CommitTime)
	defer cancel()
	if f.announceOrLog(ctx, e) {
		f.awaitFileReports(ctx, r.Set, version)
	}
	return err
}

func (f *Feature) announceOrLog(ctx context.Context, e cluster.Event) (announced bool) {
	if _, local := f.host.Daemon.State(); local.CanCommit() && f.host.Announce(ctx, e) == nil {
		return true
	}
	f.host.Log.Info(e.Text)
	return false
}

// awaitFileReports lets the next command see the result of a push.
func (f *Feature) awaitFileReports(ctx context.Context, id string, v cluster.FilesVersion) {
	for f.host.Runtime() != nil && ctx.Err() == nil {
		state, _ := f.host.Daemon.State()
		if !slices.ContainsFunc(state.Members, func(m cluster.Member) bool {
			return slices.Contains(v.Nodes, m.Name) && m.Files(id).Version.Compare(v) < 0
		}) {
			return
		}
		f.host.Daemon.AwaitApplied(ctx, state.Index)
	}
}
