package lab

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// controllers are the cgroups that confine CPU and memory pressure, of a lab or of one
// of its hosts. With cgroup version 2 all three are the one of cgroup.go.
type controllers struct {
	CPU     string `json:"cpu"`
	Memory  string `json:"memory"`
	IO      string `json:"io"`
	Unified bool   `json:"unified"`
}

func (c *controllers) paths() []string { return []string{c.CPU, c.Memory, c.IO} }

// of returns a host's cgroups, given the lab's.
func (c *controllers) of(host string) controllers {
	if c == nil {
		return controllers{}
	}
	return controllers{filepath.Join(c.CPU, host), filepath.Join(c.Memory, host), filepath.Join(c.IO, host), c.Unified}
}

// createControllers makes the lab's cgroups and notes them in its directory. It notes
// none where the machine lacks a controller or keeps it from this user.
func createControllers(dir directory, unified string) error {
	if os.Getuid() != 0 {
		return nil
	}
	c := controllers{unified, unified, unified, true}
	if unified == "" || !enableControllers(unified) {
		name := filepath.Base(string(dir))
		c = controllers{legacyGroup("cpu", name), legacyGroup("memory", name), legacyGroup("blkio", name), false}
	}
	if slices.Contains(c.paths(), "") {
		return nil
	}
	text, err := json.Marshal(c)
	if err != nil {
		return err
	}
	if err := os.WriteFile(dir.controllersFile(), text, 0o600); err != nil {
		return fmt.Errorf("note the lab's cgroups: %w", err)
	}
	for _, path := range c.paths() {
		if os.MkdirAll(path, 0o755) != nil { // as in a container
			return errors.Join(removeControllers(dir), os.Remove(dir.controllersFile()))
		}
	}
	return nil
}

// enableControllers reports whether the hosts of a version 2 cgroup now have the controllers.
func enableControllers(group string) bool {
	const wanted = "+cpu +memory +io"
	return setGroup(filepath.Dir(group), "cgroup.subtree_control", wanted) == nil && setGroup(group, "cgroup.subtree_control", wanted) == nil
}

// legacyGroup is the path for a version 1 cgroup of that name, "" if there is no such
// controller. It lies below the caller's own, whose limits so apply to the lab too.
func legacyGroup(controller, name string) string {
	own, _ := os.ReadFile("/proc/self/cgroup") // Without the file there is none.
	for line := range strings.Lines(string(own)) {
		fields := strings.SplitN(strings.TrimSpace(line), ":", 3)
		if len(fields) == 3 && slices.Contains(strings.Split(fields[1], ","), controller) {
			if parent := filepath.Join("/sys/fs/cgroup", controller, fields[2]); isDir(parent) {
				return filepath.Join(parent, name)
			}
		}
	}
	return ""
}

// readControllers returns nil for a lab without them.
func readControllers(dir directory) (c *controllers, err error) {
	text, err := os.ReadFile(dir.controllersFile())
	if errors.Is(err, fs.ErrNotExist) || err == nil && len(text) == 0 {
		return nil, nil
	}
	if err == nil {
		err = json.Unmarshal(text, &c)
	}
	if err != nil {
		return nil, fmt.Errorf("find the lab's cgroups: %w", err)
	}
	return c, nil
}

func removeControllers(dir directory) error {
	c, err := readControllers(dir)
	if c == nil {
		return err
	}
	for _, path := range c.paths() {
		err = errors.Join(err, removeEndedGroup(path))
	}
	return err
}

// setGroup writes a file of a cgroup.
func setGroup(group, file string, value any) error {
	f, err := os.OpenFile(filepath.Join(group, file), os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	_, err = fmt.Fprint(f, value)
	return err
}
