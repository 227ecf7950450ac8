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
		case clusters.Stats().KeyN >= MaxClusters:
			return fmt.Errorf("a witness server takes at most %d clusters", MaxClusters)
		}
		_, err := records.CreateBucket([]byte(name))
		return errors.Join(err, clusters.Put([]byte(token.Hash()), []byte(name)))
	})
}

// Remove revokes a cluster's token and deletes its records.
func (s *Store) Remove(ctx context.Context, name string) error {
	return s.update(ctx, func(tx *bolt.Tx) error {
		c := tx.Bucket(clustersBucket).Cursor()
		for hash, owner := c.First(); hash != nil; hash, owner = c.Next() {
			if string(owner) == name {
				return errors.Join(c.Delete(), tx.Bucket(recordsBucket).DeleteBucket([]byte(name)))
			}
		}
		return ErrUnknown
	})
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
