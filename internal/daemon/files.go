package daemon

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/driver/keys"
	"linuxha/internal/driver/link"
	"linuxha/internal/host/atomicfile"
)

// Root is the directory below which all files of a node lie; "" is that of the
// host. Several nodes run on one host by different roots.
type Root string

func (r Root) path(parts ...string) string {
	return filepath.Join(append([]string{"/", string(r)}, parts...)...)
}

// Socket is where the daemon serves its API.
func (r Root) Socket() string { return client.SocketPath(string(r)) }

func (r Root) run() string            { return r.path("run/ha") }
func (r Root) tools() string          { return r.path("run/ha/sbin") }
func (r Root) softdogRecord() string  { return r.path("run/ha/softdog.json") }
func (r Root) settings() string       { return r.path("etc/ha/node.json") }
func (r Root) key(name string) string { return r.path("etc/ha/keys", name) }
func (r Root) state() string          { return r.path("var/lib/ha/state.db") }
func (r Root) members() string        { return r.path("var/lib/ha/members.json") }
func (r Root) alertNotes() string     { return r.path("var/lib/ha/alerts.json") }
func (r Root) mountBaselines() string { return r.path("var/lib/ha/mount-points") }

// Log is the file that a daemon in the background writes to.
func (r Root) Log() string { return r.path("var/log/ha.log") }

// Settings are what only this host knows of its node. The file is written last
// in bring-up: a host without it belongs to no cluster.
type Settings struct {
	Cluster string   `json:"cluster"`
	Node    string   `json:"node"`
	Links   []string `json:"links"` // this node's address on each link
	// InitialDetection is the preset given to Init on this host, to recognise a repetition.
	InitialDetection string `json:"initial_detection,omitempty"`
}

// ErrNoCluster says that the host belongs to no cluster yet.
var ErrNoCluster = errors.New("this host belongs to no cluster: 'ha init' creates one, 'ha join' adds the host to one")

// ReadSettings reads the node's settings.
func ReadSettings(root Root) (*Settings, error) {
	var s Settings
	switch err := readJSON(root.settings(), &s); {
	case errors.Is(err, fs.ErrNotExist):
		return nil, ErrNoCluster
	case err != nil:
		return nil, err
	}
	if err := keys.CheckName(s.Node); err != nil {
		return nil, fmt.Errorf("%s: %w", root.settings(), err)
	}
	if _, err := link.ParseAddresses(s.Links); err != nil {
		return nil, fmt.Errorf("%s: %w", root.settings(), err)
	}
	return &s, nil
}

// readMembers returns the members that the node knew last, none if it knew none.
func readMembers(root Root) ([]cluster.Member, error) {
	var members []cluster.Member
	if err := readJSON(root.members(), &members); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	return members, nil
}

// writeMembers keeps names, Raft ids and addresses: whom to ask when the state
// is lost.
func writeMembers(root Root, members []cluster.Member) error {
	known := make([]cluster.Member, len(members))
	for i, m := range members {
		known[i] = cluster.Member{Name: m.Name, RaftID: m.RaftID, Links: m.Links, CertHash: m.CertHash}
	}
	return writeJSON(root.members(), known, 0o644)
}

func readJSON(path string, v any) error {
	data, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(data, v); err != nil {
		return fmt.Errorf("read %s: %w", path, err)
	}
	return nil
}

func writeJSON(path string, v any, mode os.FileMode) error {
	data, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	return atomicfile.Write(path, append(data, '\n'), mode)
}

// makeDirectories makes those that bring-up and daemon write to.
func makeDirectories(root Root) error {
	for path, mode := range map[string]os.FileMode{
		filepath.Dir(root.settings()): 0o755, filepath.Dir(root.key("")): 0o755, root.key(""): 0o700,
		filepath.Dir(root.state()): 0o700, root.run(): 0o755, filepath.Dir(root.Log()): 0o755,
	} {
		if err := os.MkdirAll(path, mode); err != nil {
			return fmt.Errorf("make the node's directories: %w", err)
		}
	}
	return os.Chmod(root.key(""), 0o700)
}
