package daemon

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"

	"linuxha/internal/driver/keys"
)

// Names of the files with keys. From the first rotation on, one file takes the place of all
// but nodeKey, so that a crash cannot leave half of a step.
const (
	authorityCertificate = "authority.crt"
	authorityKey         = "authority.key"
	nodeCertificate      = "node.crt"
	nodeKey              = "node.key"
	clusterKeys          = "cluster.json"
	rotatedKeys          = "rotated.json"
)

// credentials are the secrets of a node. A rotation changes them while they are in use.
type credentials struct {
	identity  *keys.Identity
	key       []byte // the node's own, in PEM
	authority atomic.Pointer[keys.Authority]
	shared    atomic.Pointer[keys.Set]
	adopting  sync.Mutex
}

func (c *credentials) ring() *keys.Ring { return c.shared.Load().Ring }

func readCredentials(root Root, node string) (*credentials, error) {
	var missing error
	read := func(name string) []byte {
		data, err := os.ReadFile(root.key(name))
		if missing == nil {
			missing = err
		}
		return data
	}
	c, set := &credentials{key: read(nodeKey)}, &keys.Set{}
	var authority *keys.Authority
	err := readJSON(root.key(rotatedKeys), set)
	switch {
	case err == nil:
		authority, c.identity, err = set.Open(node, c.key)
	case errors.Is(err, fs.ErrNotExist):
		first := keys.AuthorityPEM{Certificate: read(authorityCertificate), Key: read(authorityKey)}
		set.Authorities, set.Ring = []keys.AuthorityPEM{first}, new(keys.Ring)
		if c.identity, err = keys.NewIdentity(read(nodeCertificate), c.key, first.Certificate); err == nil {
			authority, err = keys.ReadAuthority(first.Certificate, first.Key)
		}
		err = errors.Join(err, readJSON(root.key(clusterKeys), set.Ring))
	}
	if errors.Is(missing, fs.ErrPermission) {
		return nil, fmt.Errorf("read the node's keys: %w; run this as root", missing)
	}
	if missing != nil {
		return nil, fmt.Errorf("read the node's keys: %w; restore them from a copy, or empty %s and %s and join again ('ha token' on a member)", missing, filepath.Dir(root.settings()), filepath.Dir(root.state()))
	}
	c.authority.Store(authority)
	c.shared.Store(set)
	return c, err
}

// adopt makes a newer set of keys durable, and then uses it.
func (d *Daemon) adopt(set *keys.Set) error {
	c := d.credentials
	c.adopting.Lock()
	defer c.adopting.Unlock()
	if set.Serial <= c.shared.Load().Serial {
		return nil
	}
	authority, identity, err := set.Open(d.settings.Node, c.key)
	if err != nil {
		return err
	}
	if err := writeJSON(d.root.key(rotatedKeys), set, 0o600); err != nil {
		return err
	}
	for _, name := range []string{authorityCertificate, authorityKey, nodeCertificate, clusterKeys} {
		os.Remove(d.root.key(name)) // never read again
	}
	c.identity.Become(identity)
	c.authority.Store(authority)
	c.shared.Store(set)
	d.listener.SetHolders(set.Holders)
	d.publishAuthority()
	d.log.Info("the cluster's keys have changed", "step", set.Serial)
	return nil
}
