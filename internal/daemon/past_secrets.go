package daemon

import (
	"context"
	"fmt"
	"os"
	"sync"

	"linuxha/internal/config"
	"linuxha/internal/view/redact"
)

// recallSecrets reads the configuration history when the daemon starts, so that no request waits for
// the disk. The function that it returns parses it, which only readers other than admins need.
func (d *Daemon) recallSecrets() func() {
	warn := func(err error) {
		d.log.Warn("viewers may see the secrets of a former configuration in old events", "error", err)
	}
	kept, err := d.root.formerFiles()
	if err != nil {
		warn(err)
	}
	var sources []config.Source
	for _, f := range kept {
		if text, err := os.ReadFile(f.File); err != nil {
			warn(err)
		} else {
			sources = append(sources, config.Source{Name: f.File, Text: text})
		}
	}
	return sync.OnceFunc(func() {
		for _, source := range sources {
			if doc, err := config.Read(source); err != nil {
				warn(fmt.Errorf("cannot parse %s", source.Name)) // the error may quote a secret
			} else {
				d.copies.secrets.Add(doc.Config)
			}
		}
	})
}

// PastSecrets returns the secrets of the configurations that this node has known.
func (d *Daemon) PastSecrets() *redact.Past {
	d.copies.recall()
	d.copies.pending()
	if l := d.coreRun.Load(); l != nil && d.copies.learntBy.Swap(l.runner) != l.runner {
		go func() {
			for _, former := range d.copies.secrets.Agents() {
				_, _ = l.runner.Metadata(context.Background(), former) // without it, all its parameters stay hidden
			}
		}()
	}
	return &d.copies.secrets
}
