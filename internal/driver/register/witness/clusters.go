package witness

import (
	"context"
	"errors"
	"fmt"
	"time"

	bolt "go.etcd.io/bbolt"

	"linuxha/internal/driver/keys"
)

// MaxClusters is how many clusters one server takes.
const MaxClusters = 1000

// The results of Add and Remove for a name that is, or is not, in use.
var (
	ErrExists  = errors.New("this cluster has a token already")
	ErrUnknown = errors.New("there is no such cluster")
)

// Cluster is one user of the server.
type Cluster struct {
	Name      string    `json:"name"`
	Records   int       `json:"records"`
	LastWrite time.Time `json:"last_write,omitzero"`
}

// Add returns the token of a new cluster. The store keeps only its hash.
func (s *Store) Add(ctx context.Context, name string) (string, error) {
	token := keys.NewToken(s.certificate.Leaf)
	return token.String(), s.update(ctx, func(tx *bolt.Tx) error {
		clusters, records := tx.Bucket(clustersBucket), tx.Bucket(recordsBucket)
		switch {
		case records.Bucket([]byte(name)) != nil:
			return ErrExists
		case records.Stats().BucketN > MaxClusters: // it counts itself
			return fmt.Errorf("a witness server takes at most %d clusters", MaxClusters)
		}
		_, err := records.CreateBucket([]byte(name))
		return errors.Join(err, clusters.Put([]byte(token.Hash()), []byte(name)))
	})
}

// Rotate delivers another token for a cluster's records. The older ones work until FinishRotation.
// A token counts as the newest only once it is delivered, and replaces another such only with force.
func (s *Store) Rotate(ctx context.Context, name string, force bool, deliver func(token string) error) error {
	token := keys.NewToken(s.certificate.Leaf)
	hash := []byte(token.Hash())
	allowed := func(tx *bolt.Tx) error {
		if !force && tx.Bucket(serverBucket).Get(rotationKey(name)) != nil {
			return fmt.Errorf("%s already has a new token; install it on both nodes and run 'ha witness rotate %[1]s --finish', or use --force if it is lost", name)
		}
		return nil
	}
	if err := s.updateCluster(ctx, name, allowed); err != nil {
		return err
	}
	if err := deliver(token.String()); err != nil { // it may block, so the store is not locked
		return err
	}
	return s.updateCluster(ctx, name, func(tx *bolt.Tx) error {
		return errors.Join(allowed(tx), tx.Bucket(clustersBucket).Put(hash, []byte(name)), tx.Bucket(serverBucket).Put(rotationKey(name), hash))
	})
}

// FinishRotation revokes all tokens of a cluster but the newest.
func (s *Store) FinishRotation(ctx context.Context, name string) error {
	return s.updateCluster(ctx, name, func(tx *bolt.Tx) error {
		newest := tx.Bucket(serverBucket).Get(rotationKey(name))
		if newest == nil {
			return fmt.Errorf("%s has only one token; first run 'ha witness rotate %[1]s'", name)
		}
		return revoke(tx, name, string(newest))
	})
}

// Remove revokes a cluster's tokens and deletes its records.
func (s *Store) Remove(ctx context.Context, name string) error {
	return s.updateCluster(ctx, name, func(tx *bolt.Tx) error {
		return errors.Join(revoke(tx, name, ""), tx.Bucket(recordsBucket).DeleteBucket([]byte(name)))
	})
}

func (s *Store) updateCluster(ctx context.Context, name string, f func(*bolt.Tx) error) error {
	return s.update(ctx, func(tx *bolt.Tx) error {
		if tx.Bucket(recordsBucket).Bucket([]byte(name)) == nil {
			return ErrUnknown
		}
		return f(tx)
	})
}

// rotationKey has the hash of a cluster's newest token during a rotation.
func rotationKey(name string) []byte { return []byte("rotation/" + name) }

// revoke deletes the tokens of a cluster, except the one with the hash keep.
func revoke(tx *bolt.Tx, name, keep string) error {
	var hashes []string
	clusters := tx.Bucket(clustersBucket)
	err := clusters.ForEach(func(hash, owner []byte) error {
		if string(owner) == name && string(hash) != keep {
			hashes = append(hashes, string(hash))
		}
		return nil
	})
	for _, hash := range hashes {
		err = errors.Join(err, clusters.Delete([]byte(hash)))
	}
	return errors.Join(err, tx.Bucket(serverBucket).Delete(rotationKey(name)))
}

// List returns the clusters by name.
func (s *Store) List(ctx context.Context) ([]Cluster, error) {
	list := []Cluster{}
	err := s.view(ctx, func(tx *bolt.Tx) error {
		all := tx.Bucket(recordsBucket)
		return all.ForEachBucket(func(name []byte) error {
			c := Cluster{Name: string(name)}
			for key, r := range (records{all.Bucket(name)}).all() {
				if isScratch(key) {
					continue
				}
				if c.Records++; r.Written.After(c.LastWrite) {
					c.LastWrite = r.Written
				}
			}
			list = append(list, c)
			return nil
		})
	})
	return list, err
}

// CheckName says why a cluster cannot have this name.
func CheckName(name string) error {
	if keys.CheckName(name) != nil {
		return fmt.Errorf("%.80q cannot be a cluster's name; use letters, digits, '.', '_' and '-'", name)
	}
	return nil
}
