package datadir

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"linuxha/internal/replication"
)

const (
	labelFile = "ha_copy.json" // in the data directory
	markFile  = "incomplete"   // aside; it contains the system identifier
	nameFile  = "name"         // aside; it contains the name of the database
)

// Content is what a data directory holds.
type Content struct {
	Data    replication.Data
	System  string
	Version int
	Label   Label
	Problem string // why it is unusable
}

// Label names a copy. Its node tells it from the label that a backup of another copy brings along.
type Label struct {
	Node string             `json:"node"`
	Copy replication.CopyID `json:"copy"`
}

// Examine returns what the directory holds.
func (d Dir) Examine() (c Content) {
	err := d.asOwner(func() (err error) {
		c, err = d.examine()
		return err
	})
	if err != nil {
		return Content{Data: replication.Unusable, Problem: err.Error()}
	}
	return c
}

func (d Dir) examine() (Content, error) {
	entries, err := os.ReadDir(d.Path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return Content{}, err
	}
	if len(entries) == 0 {
		return Content{Data: replication.Empty}, nil
	}
	control, err := d.control()
	if unlessMissing(err) != nil {
		return Content{}, err
	}
	// A mark that was left behind must not condemn another database that was put here since.
	mark, err := os.ReadFile(filepath.Join(d.Aside(), markFile))
	if unlessMissing(err) != nil {
		return Content{}, err
	}
	if err == nil && (control.system == "" || control.system == string(mark)) {
		return Content{Data: replication.Partial}, nil
	}
	c := Content{Data: replication.Present, System: control.system, Version: d.version()}
	if c.System == "" || c.Version == 0 {
		return Content{}, fmt.Errorf("%s contains %q but no PostgreSQL database; empty it, or set data to another directory", d.Path, entries[0].Name())
	}
	label, err := os.ReadFile(d.file(labelFile))
	if json.Unmarshal(label, &c.Label) != nil {
		c.Label = Label{}
	}
	return c, unlessMissing(err)
}

// version returns the major version of the data, or 0.
func (d Dir) version() int {
	text, _ := os.ReadFile(d.file("PG_VERSION"))
	version, _ := strconv.Atoi(strings.TrimSpace(string(text)))
	return version
}

// control has the fields at the start of pg_control, whose layout is the same in every version.
type control struct {
	system   string // "": the file is incomplete
	shutDown bool
}

func (d Dir) control() (control, error) {
	const stateOffset, shutDown = 16, 1
	data, err := os.ReadFile(d.file("global", "pg_control"))
	if len(data) < stateOffset+4 || binary.NativeEndian.Uint64(data) == 0 {
		return control{}, err
	}
	return control{
		system:   strconv.FormatUint(binary.NativeEndian.Uint64(data), 10),
		shutDown: binary.NativeEndian.Uint32(data[stateOffset:]) == shutDown,
	}, err
}

// ShutDown reports whether a primary has written its shutdown checkpoint.
func (d Dir) ShutDown() bool {
	var c control
	err := d.asOwner(func() (err error) {
		c, err = d.control()
		return err
	})
	return err == nil && c.shutDown
}

// Claim creates the agent's directory, and notes there which database the data belongs to.
func (d Dir) Claim(name string) error {
	if d.ClaimedBy() == name {
		return nil
	}
	if err := d.MakeDirectory(d.Aside(), 0o700); err != nil {
		return err
	}
	return errors.Join(d.WriteSynced(filepath.Join(d.Aside(), nameFile), []byte(name)), sync(filepath.Dir(d.Path)))
}

// ClaimedBy returns the name that Claim has noted, or "".
func (d Dir) ClaimedBy() string {
	name, _ := d.Read(filepath.Join(d.Aside(), nameFile))
	return string(name)
}

// Mark notes that the data is incomplete until the next SetLabel.
func (d Dir) Mark(system string) error {
	return d.WriteSynced(filepath.Join(d.Aside(), markFile), []byte(system))
}

// SetLabel names the data, and then removes the mark.
func (d Dir) SetLabel(label Label) error {
	text, err := json.Marshal(label)
	if err != nil {
		return err
	}
	if err := d.WriteSynced(d.file(labelFile), text); err != nil {
		return err
	}
	return d.asOwner(func() error { return remove(filepath.Join(d.Aside(), markFile)) })
}
