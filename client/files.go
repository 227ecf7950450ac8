package client

import (
	"context"
	"errors"
)

// FilesAction is what a FilesRequest does.
type FilesAction string

// The actions on a set of files.
const (
	FilesDiff     FilesAction = "diff"
	FilesPush     FilesAction = "push"
	FilesRollback FilesAction = "rollback"
)

// FilesRequest compares or copies the files of a files block. The node that answers is the sender.
type FilesRequest struct {
	Action FilesAction `json:"action"`
	Set    string      `json:"set,omitempty"`
	Paths  []string    `json:"paths,omitempty"` // a diff without contents, in place of Set
	DryRun bool        `json:"dry_run,omitempty"`
	Force  bool        `json:"force,omitempty"`  // overwrite the nodes' own edits, and ignore maintenance
	Expect string      `json:"expect,omitempty"` // the digest of a plan; any other plan is refused
}

// FilesUpdate is one line of the answer: the plan, then steps, then Done or Error.
type FilesUpdate struct {
	Plan  *FilesPlan `json:"plan,omitempty"`
	Node  string     `json:"node,omitempty"`
	Step  string     `json:"step,omitempty"`
	Done  bool       `json:"done,omitempty"`
	Error string     `json:"error,omitempty"`
}

// FilesPlan lists what would change on each node.
type FilesPlan struct {
	Set     string      `json:"set"`
	From    string      `json:"from"`
	Version uint64      `json:"version,omitempty"` // the new one; 0: there is nothing to push
	Digest  string      `json:"digest,omitempty"`
	Nodes   []NodeFiles `json:"nodes"`
	Warning string      `json:"warning,omitempty"`
	// Excluded are the block's exclusions, which were not compared.
	Excluded []string `json:"excluded,omitempty"`
	// UndoesEdits: this rollback only returns From to the current version, whose number it has.
	UndoesEdits bool `json:"undoes_edits,omitempty"`
}

// NodeFiles is one node's part of a plan.
type NodeFiles struct {
	Node    string       `json:"node"`
	Skipped string       `json:"skipped,omitempty"` // why its files are unknown
	Changes []FileChange `json:"changes,omitempty"`
	Omitted int          `json:"omitted,omitempty"` // further changes
	// Warnings name what a push does not carry over: ACLs, hard links and bind mounts.
	Warnings []string `json:"warnings,omitempty"`
}

// FileChange is the change of one file, directory or link.
type FileChange struct {
	Path   string `json:"path"`   // a quoted Go string if it has unprintable characters
	Action string `json:"action"` // add, replace or delete
	Detail string `json:"detail,omitempty"`
	Edited bool   `json:"edited,omitempty"` // on that node, since the nodes last agreed on it
	// In a diff, the contents of small public text files.
	Old string `json:"old,omitempty"`
	New string `json:"new,omitempty"`
}

// Files calls take for each update, and returns the error of the last one. It needs the admin role.
func (c *Client) Files(ctx context.Context, r FilesRequest, take func(*FilesUpdate) error) error {
	var last *FilesUpdate
	err := c.do(ctx, "POST", "/v1/files", r, lines(func(u *FilesUpdate) error {
		last = u
		return take(u)
	}))
	switch {
	case last == nil && err != nil:
		return err
	case last != nil && last.Error != "":
		return errors.New(last.Error)
	case last == nil || !last.Done:
		return errors.Join(errors.New("the request was interrupted; the nodes undo an unfinished push; see 'ha files diff'"), err)
	}
	return err
}
