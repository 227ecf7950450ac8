package daemon

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"linuxha/internal/agent"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/host/atomicfile"
	"linuxha/internal/host/cadence"
	"linuxha/internal/view/redact"
)

// Each node keeps the last configuration that it knew as a file that people can read and
// apply: for when no node has a state any more. It may hold passwords, so only root may
// read it.

// copyPause lets what a change leads to have the disk first.
const copyPause = time.Second

// lineageMark begins the line that says which history a copy is of.
const lineageMark = "# history "

// Configuration is where that copy lies.
func (r Root) Configuration() string { return r.path("var/lib/ha/cluster.hcl") }

// copies are the states whose configurations are yet to be written down. Each one counts,
// however soon the next follows: people go back to the one before the last.
type copies struct {
	writing sync.Mutex
	secrets redact.Past
	recall  func() // adds the secrets of the history on disk
	// learntBy has been asked for the metadata of former agents.
	learntBy atomic.Pointer[agent.Runner]

	mu       sync.Mutex // guards what follows, and is never held while the disk works
	lineage  string
	revision uint64
	waiting  []*cluster.State
}

// note takes a state if it has a new configuration.
func (c *copies) note(s *cluster.State) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if s.Lineage.ID != "" && (s.Lineage.ID != c.lineage || s.Revision != c.revision) {
		c.lineage, c.revision = s.Lineage.ID, s.Revision
		c.waiting = append(c.waiting[max(0, len(c.waiting)-maxFormer):], s)
	}
}

// pending returns the states that wait, after it has noted their secrets.
func (c *copies) pending() []*cluster.State {
	c.mu.Lock()
	states := slices.Clone(c.waiting)
	c.mu.Unlock()
	for _, s := range states {
		c.secrets.Add(config.OfPeople(&s.Config))
	}
	return states
}

// write writes down what waits. After an error it goes on waiting.
func (c *copies) write(root Root) error {
	c.writing.Lock()
	defer c.writing.Unlock()
	states := c.pending()
	if len(states) == 0 {
		return nil
	}
	if err := writeConfiguration(root, states[len(states)-1]); err != nil {
		return err
	}
	for _, s := range states {
		if err := keepFormer(root, s); err != nil {
			return err
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.waiting = slices.DeleteFunc(c.waiting, func(s *cluster.State) bool { return slices.Contains(states, s) })
	return nil
}

// copyConfiguration writes each new configuration down, until this run of the core ends.
func (l *coreRun) copyConfiguration() {
	for failed := false; ; {
		changed := l.d.Changed()
		err := l.d.copies.write(l.d.root)
		if err != nil && !failed {
			l.d.log.Error("cannot save the copy of the configuration", "error", err)
		}
		failed = err != nil
		select {
		case <-l.ended:
			return
		case <-cadence.Next(copyPause):
		}
		select {
		case <-l.ended:
			return
		case <-changed:
		}
	}
}

// writeConfiguration replaces the copy. One of another history is kept beside it: it may
// be the last of a cluster that is being formed anew.
func writeConfiguration(root Root, s *cluster.State) error {
	path := root.Configuration()
	mark := lineageMark + s.Lineage.ID + "\n"
	old, err := os.ReadFile(path)
	switch {
	case err == nil && !bytes.Contains(old, []byte(mark)):
		if err := os.Rename(path, path+".before"); err != nil {
			return err
		}
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return err
	}
	text := fmt.Sprintf("# The configuration of cluster %s at its revision %d. This node keeps it up to date.\n%s\n", s.Config.Name, s.Revision, mark)
	return atomicfile.Write(path, append([]byte(text), config.Format(config.WithoutAgentRecords(&s.Config))...), 0o600)
}

// lineageOfCopy returns the lineage that the copy names, or "" if there is no readable one.
func lineageOfCopy(root Root) string {
	text, _ := os.ReadFile(root.Configuration())
	_, rest, _ := bytes.Cut(text, []byte("\n"+lineageMark))
	id, _, _ := bytes.Cut(rest, []byte("\n"))
	return string(id)
}

// readConfiguration reads the copy.
func (d *Daemon) readConfiguration() (*cluster.Config, error) {
	path := d.root.Configuration()
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	return config.Parse(config.Source{Name: path, Text: text})
}
