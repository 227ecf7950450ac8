package conf

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"
)

// Files gives access to configuration files.
type Files interface {
	Read(path string) ([]byte, error)
	Names(directory string) ([]string, error) // of its files, sorted
}

// The bounds of one walk. The server's user controls the files, and the daemon reads them.
const (
	MostBytes    = 2 << 20
	mostIncludes = 1000
	deepest      = 10 // as in the server
)

// Walk visits the lines of a configuration file and of those that it includes, in the server's order.
// It continues after an include that it cannot read, and returns the first error.
func Walk(files Files, path string, visit func(path string, number int, line string)) error {
	return (&walker{files: files, visit: visit}).file(path, false, 0)
}

type walker struct {
	files           Files
	visit           func(string, int, string)
	includes, bytes int
}

// spend counts a file or directory that is about to be read.
func (w *walker) spend(path string, depth int) error {
	if w.includes++; depth > deepest {
		return fmt.Errorf("%s: the includes are nested too deeply", path)
	} else if w.includes > mostIncludes || w.bytes > MostBytes {
		return fmt.Errorf("%s: the configuration has more than %d files or %d MB", path, mostIncludes, MostBytes>>20)
	}
	return nil
}

func (w *walker) file(path string, optional bool, depth int) error {
	if err := w.spend(path, depth); err != nil {
		return err
	}
	text, err := w.files.Read(path)
	if optional && (errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission)) {
		return nil
	} else if err != nil {
		return err
	}
	w.bytes += len(text)
	number := 0
	for line := range strings.Lines(string(text)) {
		number++
		name, target := parse(line)
		if name != "include" && name != "include_if_exists" && name != "include_dir" {
			w.visit(path, number, strings.TrimRight(line, "\r\n"))
			continue
		}
		if target = strings.Trim(target, `"`); !filepath.IsAbs(target) { // pg_hba.conf has such quotes
			target = filepath.Join(filepath.Dir(path), target)
		}
		if name == "include_dir" {
			err = cmp.Or(err, w.directory(target, depth+1))
		} else {
			err = cmp.Or(err, w.file(filepath.Clean(target), name == "include_if_exists", depth+1))
		}
	}
	return err
}

func (w *walker) directory(path string, depth int) error {
	if err := w.spend(path, depth); err != nil {
		return err
	}
	names, err := w.files.Names(path)
	for _, name := range names {
		if !strings.HasPrefix(name, ".") && strings.HasSuffix(name, ".conf") {
			err = cmp.Or(err, w.file(filepath.Join(path, name), false, depth))
		}
	}
	return err
}

// Flatten returns a configuration file with the text of its includes in their place.
func Flatten(files Files, path string) (string, error) {
	var b strings.Builder
	last := path
	err := Walk(files, path, func(path string, _ int, line string) {
		if path != last {
			fmt.Fprintf(&b, "# From %q:\n", path)
		}
		b.WriteString(line + "\n")
		last = path
	})
	return b.String(), err
}
