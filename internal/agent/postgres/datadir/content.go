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
	"syscall"

	"linuxha/internal/cluster/replication"
	"linuxha/internal/host/atomicfile"
)

const (
	labelFile = "ha_copy.json"
	// markFile says that the data around it is incomplete. It is a named pipe, because pg_rewind removes
	// every other kind of file that its source lacks.
	markFile = "ha_incomplete"
	nameFile = "name" // aside; it contains the name of the database
)

// Content is what a data directory holds.
type Content struct {
	Data    replication.Data
	System  string
	Version int
	Label   Label
	// Inherited is for Report.Inherited. Examine leaves it to the caller, who knows the node's name.
	Inherited replication.CopyID
	Problem   string // why it is unusable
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
	if d.marked() {
		return Content{Data: replication.Partial}, nil
	}
	control, err := d.control()
	if unlessMissing(err) != nil {
		return Content{}, err
	}
	c := Content{Data: replication.Present, System: control.system, Version: d.version()}
	if c.System == "" || c.Version == 0 {
		return Content{}, fmt.Errorf("%s contains %q but no PostgreSQL database; empty it, or set data to another directory", d.Path, entries[0].Name())
	}
	label, err := readFile(d.file(labelFile))
	if json.Unmarshal(label, &c.Label) != nil {
		c.Label = Label{}
	}
	return c, unlessMissing(err)
}

// version returns the major version of the data, or 0.
func (d Dir) version() int {
	text, _ := readFile(d.file("PG_VERSION"))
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
	data, err := readFile(d.file("global", "pg_control"))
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
	return errors.Join(d.WriteSynced(filepath.Join(d.Aside(), nameFile), []byte(name)), atomicfile.SyncDir(filepath.Dir(d.Path)))
}

// ClaimedBy returns the name that Claim has noted, or "".
func (d Dir) ClaimedBy() string {
	name, _ := d.Read(filepath.Join(d.Aside(), nameFile))
	return string(name)
}

// Mark notes that the data is incomplete until the next SetLabel.
func (d Dir) Mark() error { return d.asOwner(d.mark) }

func (d Dir) mark() error {
	if d.marked() {
		return nil
	}
	if err := syscall.Mkfifo(d.file(markFile), 0o600); err != nil {
		return &fs.PathError{Op: "create", Path: d.file(markFile), Err: err}
	}
	return atomicfile.SyncDir(d.Path)
}

func (d Dir) marked() bool {
	info, err := os.Lstat(d.file(markFile))
	return err == nil && info.Mode().Type() == fs.ModeNamedPipe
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
	return d.asOwner(func() error { return remove(d.file(markFile)) })
}
