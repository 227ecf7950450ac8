package datadir

import "os"

// Unadopted reports whether the data has never been labelled, and no job is writing it.
func (d Dir) Unadopted() bool {
	return os.IsNotExist(d.asOwner(func() error {
		if d.marked() {
			return nil
		}
		_, err := os.Stat(d.file(labelFile))
		return err
	}))
}

// Import puts a file into the data directory, from where it reaches every copy. The first file that it
// replaces is kept under another name.
func (d Dir) Import(name, text string) error {
	return d.asOwner(func() error {
		if err := unlessMissing(os.Link(d.file(name), d.file(name+".before-ha"))); err != nil && !os.IsExist(err) {
			return err
		}
		return replace(d.file(name), []byte(text), true)
	})
}

// Names returns the sorted names of the files in a directory that the owner can read.
func (d Dir) Names(directory string) (names []string, err error) {
	err = d.asMember(func() error {
		entries, err := os.ReadDir(directory)
		for _, entry := range entries {
			if !entry.IsDir() {
				names = append(names, entry.Name())
			}
		}
		return err
	})
	return names, err
}

// Provide creates a directory with no more than the owner's permissions, and fails unless the owner can write to it.
func (d Dir) Provide(directory string) error {
	return d.asOwner(func() error {
		if err := os.MkdirAll(directory, 0o755); err != nil {
			return err
		}
		file, err := os.CreateTemp(directory, ".ha-")
		if err != nil {
			return err
		}
		file.Close()
		return os.Remove(file.Name())
	})
}

// Publish is WriteSynced for a file that every user may read.
func (d Dir) Publish(path, text string) error {
	if err := d.WriteSynced(path, []byte(text)); err != nil {
		return err
	}
	return d.asOwner(func() error { return os.Chmod(path, 0o644) })
}
