package spawn

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// checkInterpreter says why the script at path cannot be run, if so: the kernel's
// answer, that there is no such file, would come too late and from the shell.
func checkInterpreter(path string) error {
	line, isScript := bytes.CutPrefix(firstLine(path), []byte("#!"))
	if !isScript {
		return nil
	}
	words := strings.Fields(string(line))
	if len(words) == 0 {
		return nil
	}
	if len(words) == 1 && bytes.HasSuffix(line, []byte("\r")) {
		return fmt.Errorf("%s has Windows line endings (CR LF): no interpreter is called %q", path, words[0]+"\r")
	}
	if _, err := os.Stat(words[0]); errors.Is(err, fs.ErrNotExist) {
		return missing("%s needs %s, which is not installed", path, words[0])
	}
	if filepath.Base(words[0]) == "env" && len(words) == 2 {
		if _, err := exec.LookPath(words[1]); errors.Is(err, exec.ErrNotFound) {
			return missing("%s needs %s, which is not installed", path, words[1])
		}
	}
	return nil
}

// missingError is an fs.ErrNotExist with its own text.
type missingError struct{ error }

func (missingError) Is(target error) bool { return target == fs.ErrNotExist }

func missing(format string, args ...any) error { return missingError{fmt.Errorf(format, args...)} }

// CheckDirect is CheckProgram for one that no shell is to run in place of its own interpreter.
func CheckDirect(path string) error {
	if err := CheckProgram(path); err != nil {
		return err
	}
	switch line := firstLine(path); {
	case line == nil, bytes.HasPrefix(line, []byte("\x7fELF")):
	case !bytes.HasPrefix(line, []byte("#!")) || bytes.Contains(line, []byte("\r")):
		return fmt.Errorf("%s must begin with #!, without a byte order mark or Windows line endings", path)
	}
	return nil
}

// firstLine returns nil for a file that cannot be read, and may run all the same.
func firstLine(path string) []byte {
	file, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer file.Close()
	head := make([]byte, 256) // as much as the kernel reads
	n, _ := file.Read(head)
	line, _, _ := bytes.Cut(head[:n], []byte("\n"))
	return line
}
