package crm

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"

	"linuxha/client"
	"linuxha/internal/compat/cib"
	"linuxha/internal/host/atomicfile"
	"linuxha/internal/host/document"
)

// source is what a tool works on: the running cluster, or a file.
type source struct {
	file string            // that CIB_file names; "": the running cluster
	seen *client.Situation // of the running cluster
	cib  *cib.Tree
	text string // that cib was read from
}

// open reads the file that CIB_file names, or else asks the daemon; history is what ran where.
func (c *call) open(history bool) (*source, error) {
	if file := c.getenv("CIB_file"); file != "" {
		return openFile(file)
	}
	return c.openLive(history)
}

// openLive asks the daemon, whatever CIB_file says.
func (c *call) openLive(history bool) (*source, error) {
	s := &source{}
	err := c.connected(func(ctx context.Context, daemon *client.Client) (err error) {
		s.seen, err = daemon.Situation(ctx, history)
		return err
	})
	return s, err
}

func openFile(name string) (*source, error) {
	f, err := os.Open(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fail(exitNone, "file %s does not exist (CIB_file)", name)
	}
	if err != nil {
		return nil, fail(exitNoInput, "CIB_file: %v", err)
	}
	defer f.Close()
	text, err := document.Read(f, cib.MaxSize)
	if err != nil {
		return nil, fail(exitNoInput, "CIB_file: %v", err)
	}
	tree, err := cib.ParseTree(text)
	if err != nil {
		return nil, fail(exitData, "%s: %v", name, err)
	}
	if tree.Name != "cib" {
		return nil, fail(exitData, "%s is not a CIB: its root element is <%s>", name, tree.Name)
	}
	return &source{file: name, cib: tree, text: text}, nil
}

// tree returns the CIB. That of the running cluster is written from what the daemon told.
func (s *source) tree() (*cib.Tree, error) {
	if s.cib == nil {
		text := string(liveCIB(s.seen))
		tree, err := cib.ParseTree(text)
		if err != nil {
			return nil, err
		}
		state := s.seen.State
		tree.Set("epoch", strconv.FormatUint(state.Revision, 10))
		tree.Set("num_updates", strconv.FormatUint(state.Index-state.Revision, 10))
		if !s.seen.Changed.IsZero() {
			tree.Set("cib-last-written", writtenDate(s.seen.Changed.Unix()))
		}
		s.cib, s.text = tree, text
	}
	return s.cib, nil
}

// save makes the changed tree the file's content; configuration tells whether more than
// the status has changed.
func (s *source) save(configuration bool) error {
	count := func(name string) int { n, _ := strconv.Atoi(s.cib.Get(name)); return n }
	if configuration {
		s.cib.Set("epoch", strconv.Itoa(count("epoch")+1))
		s.cib.Set("num_updates", "0")
	} else {
		s.cib.Set("num_updates", strconv.Itoa(count("num_updates")+1))
	}
	return replaceFile(s.file, "<?xml version=\"1.0\"?>\n"+s.cib.String())
}

// replaceFile gives a file new content, whole or not at all.
func replaceFile(name, content string) error {
	name, err := filepath.EvalSymlinks(name)
	if err != nil {
		return err
	}
	info, err := os.Stat(name)
	if err != nil {
		return err
	}
	return atomicfile.WriteShared(name, []byte(content), info.Mode().Perm())
}
