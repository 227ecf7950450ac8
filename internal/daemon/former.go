package daemon

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/host/atomicfile"
)

// Each node also keeps the configurations that files have brought, so that people see
// what was changed and can apply an older one. What commands set is left out: it is no
// part of what one would go back to.

// maxFormer is how many configurations a node keeps.
const maxFormer = 50

// Former is one of those configurations.
type Former = client.Former

// History lists them, with the one that was applied a moment ago.
func (d *Daemon) History() ([]Former, error) {
	if err := d.copies.write(d.root); err != nil {
		return nil, err
	}
	return FormerConfigurations(d.root)
}

func (r Root) former() string { return r.path("var/lib/ha/former") }

// formerTime is how file names begin, so that their order is that of time.
const formerTime = "20060102-150405"

// keepFormer writes the configuration to a file of its own, if files have changed it.
func keepFormer(root Root, s *cluster.State) error {
	kept, err := root.formerFiles()
	if err != nil {
		return err
	}
	text := config.Format(config.OfFiles(&s.Config))
	if len(kept) > 0 {
		newest, err := os.ReadFile(kept[len(kept)-1].File)
		if err != nil {
			return err
		}
		if _, body, _ := bytes.Cut(newest, []byte("\n")); bytes.Equal(body, text) {
			return nil
		}
	}
	at, change := time.Now(), ""
	for _, e := range slices.Backward(s.Events) {
		at = e.Time // without a change among the events, it is as old as the oldest
		if e.ChangesConfig() {
			change = e.Text
			break
		}
	}
	if n := len(kept); n > 0 && kept[n-1].Revision >= s.Revision && (change == "" || !kept[n-1].Time.Before(at.Truncate(time.Second))) {
		return nil // a daemon that starts reads its log once more
	}
	if err := os.MkdirAll(root.former(), 0o700); err != nil {
		return err
	}
	name := fmt.Sprintf("%s-%d.hcl", at.UTC().Format(formerTime), s.Revision)
	if err := atomicfile.Write(filepath.Join(root.former(), name), append([]byte("# "+strings.ReplaceAll(change, "\n", " ")+"\n"), text...), 0o600); err != nil {
		return err
	}
	for _, old := range kept[:max(0, len(kept)+1-maxFormer)] {
		if err := os.Remove(old.File); err != nil {
			return err
		}
	}
	return nil
}

// FormerConfigurations lists them, oldest first. The last one is in force.
func FormerConfigurations(root Root) ([]Former, error) {
	out, err := root.formerFiles()
	if err != nil {
		return nil, err
	}
	for i := range out {
		text, err := os.ReadFile(out[i].File)
		if err != nil {
			return nil, err
		}
		line, _, _ := strings.Cut(string(text), "\n")
		out[i].Change = strings.TrimPrefix(line, "# ")
	}
	return out, nil
}

func (r Root) formerFiles() ([]Former, error) {
	entries, err := os.ReadDir(r.former())
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var out []Former
	for _, e := range entries {
		f := Former{File: filepath.Join(r.former(), e.Name())}
		if len(e.Name()) <= len(formerTime) {
			continue
		}
		if f.Time, err = time.Parse(formerTime, e.Name()[:len(formerTime)]); err != nil {
			continue
		}
		if n, err := fmt.Sscanf(e.Name()[len(formerTime):], "-%d.hcl", &f.Revision); n != 1 || err != nil {
			continue // written by somebody else
		}
		out = append(out, f)
	}
	slices.SortFunc(out, func(a, b Former) int { return cmp.Or(a.Time.Compare(b.Time), cmp.Compare(a.Revision, b.Revision)) })
	return out, nil
}
