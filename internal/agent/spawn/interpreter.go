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
	file, err := os.Open(path)
	if err != nil {
		return nil // it may be run without being read
	}
	defer file.Close()
	head := make([]byte, 256) // as much as the kernel reads
	n, _ := file.Read(head)
	line, isScript := bytes.CutPrefix(head[:n], []byte("#!"))
	if !isScript {
		return nil
	}
	line, _, _ = bytes.Cut(line, []byte("\n"))
	words := strings.Fields(string(line))
	if len(words) == 0 {
		return nil
	}
	if len(words) == 1 && bytes.HasSuffix(line, []byte("\r")) {
		return fmt.Errorf("%s has Windows line endings (CR LF): no interpreter is called %q", path, words[0]+"\r")
	}
	if _, err := os.Stat(words[0]); errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%s needs %s, which is not installed", path, words[0])
	}
	if filepath.Base(words[0]) == "env" && len(words) == 2 {
		if _, err := exec.LookPath(words[1]); errors.Is(err, exec.ErrNotFound) {
			return fmt.Errorf("%s needs %s, which is not installed", path, words[1])
		}
	}
	return nil
}
