package daemon

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"io"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/driver/keys"
	"linuxha/internal/driver/stream"
	"linuxha/internal/host/cadence"
)

// Two members share keys by telling each other their set; both keep the newer one. They know
// each other by the keys that they joined with, and not by the authority: a stolen host can
// sign in its name, and a member that was away does not know the present one.

// sharedKeys is both question and answer.
type sharedKeys struct {
	Set   keys.Set `json:"set"`
	Error string   `json:"error,omitempty"`
}

const (
	shareTime  = 5 * time.Second
	sharePause = 2 * time.Second
	// mostAsked is how many silent members are asked at a time. One answer is enough, and each
	// handshake burdens a cluster that may be short of time just then.
	mostAsked = 4
)

// holders are the other members, as far as they may have a set of keys.
func (d *Daemon) holders(set *keys.Set) []cluster.Member {
	state, local := d.State()
	members := slices.Clone(state.Members)
	if len(members) == 0 {
		members, _ = readMembers(d.root) // without the file nobody is known
	}
	// A node that has the new keys before the log may not know yet who was removed.
	self := state.Member(local.Node)
	behind := state.KeySerial < set.Serial && (!local.Quorate || self == nil || self.Incarnation != local.Incarnation)
	return slices.DeleteFunc(members, func(m cluster.Member) bool {
		return m.Name == d.settings.Node || behind && !slices.Contains(set.Holders, m.CertHash)
	})
}

// knownKeys are the hashes of the members' keys that a daemon finds at its start. If it has
// missed a rotation, they come with an authority that it does not know, and are no strangers.
func (d *Daemon) knownKeys() []string {
	hashes := slices.Clone(d.credentials.shared.Load().Holders)
	members, _ := readMembers(d.root) // without the file nobody is known
	for i := range members {
		hashes = append(hashes, members[i].CertHash)
	}
	return hashes
}

// checkKey refuses a peer that has not shown the key that m joined with.
func checkKey(m *cluster.Member, shown []*x509.Certificate) error {
	if len(shown) == 0 || keys.Hash(shown[0]) != m.CertHash {
		return errors.New("it presents a key that differs from the one it joined with")
	}
	return nil
}

// serveKeys shares keys with a member that asks.
func (d *Daemon) serveKeys(conn *tls.Conn, _ string) {
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(shareTime))
	ours := sharedKeys{Set: *d.credentials.shared.Load()}
	holders := d.holders(&ours.Set)
	at := slices.IndexFunc(holders, func(m cluster.Member) bool { return checkKey(&m, conn.ConnectionState().PeerCertificates) == nil })
	var theirs sharedKeys
	if at < 0 || json.NewDecoder(io.LimitReader(conn, maxJoinAnswer)).Decode(&theirs) != nil {
		return
	}
	if err := d.adopt(&theirs.Set); err != nil {
		ours.Error = err.Error()
	}
	if err := json.NewEncoder(conn).Encode(ours); err != nil {
		d.log.Debug("keys were not shared", "node", holders[at].Name, "error", err)
	}
}

// shareKeys shares keys with members, side by side, and returns what went wrong with each.
func (d *Daemon) shareKeys(ctx context.Context, set *keys.Set, members []cluster.Member) []error {
	ctx, cancel := context.WithTimeout(ctx, shareTime)
	defer cancel()
	errs := make([]error, len(members))
	var sharing sync.WaitGroup
	for i := range members {
		sharing.Go(func() {
			var theirs sharedKeys
			switch err := plugin.Ask(ctx, d, &members[i], stream.ProtocolKeys, sharedKeys{Set: *set}, &theirs); {
			case err != nil:
				errs[i] = err
			case theirs.Error != "":
				errs[i] = errors.New(theirs.Error)
			default:
				errs[i] = d.adopt(&theirs.Set)
			}
		})
	}
	sharing.Wait()
	return errs
}

// keepKeys asks the members that are not heard for their keys: the silence may only mean that
// this node has missed a rotation.
func (d *Daemon) keepKeys(ctx context.Context) {
	for {
		state, local := d.State()
		set := d.credentials.shared.Load()
		heard := map[string]bool{}
		for _, p := range local.Peers {
			if p.Reachable {
				heard[p.Node] = true
			}
		}
		members := slices.DeleteFunc(d.holders(set), func(m cluster.Member) bool {
			return state.KeySerial <= set.Serial && (heard[m.Name] || len(heard) > 0 && local.Unwatched(state, &m))
		})
		rand.Shuffle(len(members), func(i, k int) { members[i], members[k] = members[k], members[i] })
		d.shareKeys(ctx, set, members[:min(len(members), mostAsked)])
		select {
		case <-ctx.Done():
			return
		case <-cadence.Next(sharePause):
		}
	}
}
