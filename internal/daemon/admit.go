package daemon

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"linuxha/internal/api"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/fencesafety"
	"linuxha/internal/core/event"
	"linuxha/internal/core/heartbeat"
	"linuxha/internal/driver/keys"
	"linuxha/internal/driver/link"
)

// admit serves the join protocol: it has a node admitted by the cluster, then
// gives it what it needs.
func (d *Daemon) admit(conn *tls.Conn, peer string) {
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(joinTime))
	var request joinRequest
	answer := &joinAnswer{}
	err := json.NewDecoder(io.LimitReader(conn, maxJoinRequest)).Decode(&request)
	if _, broken := errors.AsType[*net.OpError](err); broken || errors.Is(err, io.EOF) {
		return // it asked another member, or only looked whether this daemon answers
	}
	switch {
	case err != nil:
	case len(request.Links) == 0:
		answer.Links = d.settings.Links // no secret: the certificate shown above names them, too
	default:
		answer, err = d.admitNode(&request, peer, conn)
	}
	if err != nil {
		d.log.Warn("a node was not admitted", "node", request.Node, "from", conn.RemoteAddr().String(), "reason", err)
		cause, _ := errors.AsType[refusalCause](err)
		answer = &joinAnswer{Error: err.Error(), Cause: cause}
		if _, local := d.State(); peer != "" && peer == request.Node && request.Borrowed != nil && local.Leader == "" {
			answer.Loan = d.lend(d.signOf(&request, conn), *request.Borrowed)
		}
		if peer != "" {
			d.turnAway(peer, conn.RemoteAddr().String(), err.Error())
		}
	}
	if err := json.NewEncoder(conn).Encode(answer); err != nil {
		d.log.Warn("the answer did not reach a joining node", "node", request.Node, "error", err)
	}
}

// turnedAway is a host with a certificate of this cluster that is refused again and again.
type turnedAway struct {
	node, from, why string
	since, last     time.Time
}

// asksAnew is how long after a refusal the next request belongs to the same trouble.
const asksAnew = 15 * time.Second

func (d *Daemon) turnAway(node, from, why string) {
	now := turnedAway{node: node, from: from, why: why, since: time.Now(), last: time.Now()}
	if before := d.refused.Load(); before != nil && before.node == node && time.Since(before.last) < asksAnew {
		now.since = before.since
	}
	d.refused.Store(&now)
}

// leaderTime is how long a joining node waits for a member that knows no leader
// yet; one that joins again asks another meanwhile.
const leaderTime = 5 * time.Second

func (d *Daemon) admitNode(request *joinRequest, peer string, conn *tls.Conn) (*joinAnswer, error) {
	patience := leaderTime
	if request.Token == "" {
		patience /= 5
		if l := d.coreRun.Load(); l != nil && peer != "" && peer == request.Node {
			l.post(d.signOf(request, conn)) // it is up
		}
	}
	led := func(s *cluster.State, l *event.Local) bool { return s.Lineage.ID != "" && l != nil && l.Leader != "" }
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	if !api.Await(ctx, d, led) {
		if _, local := d.State(); slices.Contains(local.AwaitingForce, peer) {
			return nil, joinRefusal{errNeedsForce, "there is no quorum without " + peer}
		}
		return nil, errors.New("this node knows no leader at the moment: ask another member, or try again")
	}
	state, _ := d.State()
	if err := keys.CheckName(request.Node); err != nil {
		return nil, err
	}
	links, err := link.ParseAddresses(request.Links)
	if err != nil {
		return nil, err
	}
	if len(links) > heartbeat.MaxLinks {
		return nil, fmt.Errorf("a node has 1 to %d links, %d are given", heartbeat.MaxLinks, len(links))
	}
	admit := &cluster.Admit{Member: cluster.Member{
		Name: request.Node, RaftID: newRaftID(), Links: formatLinks(links), Version: request.Version, Format: request.Format, State: cluster.NodeOffline,
		Incarnation: cluster.Incarnation{Node: request.Node, Boot: request.Boot},
	}}
	answer := &joinAnswer{Cluster: state.Config.Name, Lineage: state.Lineage}
	newHost := true
	switch {
	case request.Token != "":
		if err := d.newMember(request, addressesOf(links), state, admit, answer); err != nil {
			return nil, err
		}
	case peer == request.Node:
		known := state.Member(peer)
		if hash := keys.Hash(conn.ConnectionState().PeerCertificates[0]); known == nil || (known.CertHash != "" && known.CertHash != hash) {
			return nil, joinRefusal{errRemoved, peer + " is no longer a member: run 'ha token' on a member to get a token for rejoining"}
		}
		// The fence device would still switch the original. At the same addresses, it is taken for
		// that host with new hardware.
		moved := !slices.Equal(known.Links, admit.Member.Links)
		if request.Copied && (moved || request.Elsewhere) {
			return nil, joinRefusal{errClone, "this host is a clone of " + peer + " at other addresses, and needs a join token"}
		}
		if request.Elsewhere { // a clone with emptied state, or the member after it has lost its addresses
			return nil, joinRefusal{errNameInUse, fmt.Sprintf("this host has none of the addresses of %s (%s): restore one, unless it is a clone", peer, strings.Join(admit.Member.Links, ", "))}
		}
		newHost = request.Copied || moved // without its stored state, a host cannot tell that it is a copy
	default:
		return nil, errors.New("a node joins with a token, or with its own certificate")
	}
	// The proof of fencing is withdrawn first, so that a crash in between leaves no false one. An
	// active member keeps it: its name is refused, unless this node's state lags behind the leader's.
	former := state.Member(request.Node)
	active := former != nil && !former.Replaceable()
	if newHost && !active {
		if answer.CheckFencing, err = d.recordReplacement(state, request.Node); err != nil {
			return nil, err
		}
	}
	admitted, err := d.commitAdmit(admit)
	if no, refused := errors.AsType[*event.Refusal](err); refused && active && no.Kind == cluster.RefusedConflict {
		return nil, joinRefusal{errNameInUse, no.Text}
	}
	if err != nil {
		return nil, err
	}
	if newHost && active {
		if answer.CheckFencing, err = d.recordReplacement(state, request.Node); err != nil {
			d.log.Warn("cannot mark the fencing of a replaced host as untested", "node", request.Node, "error", err)
			answer.CheckFencing = true
		}
	}
	answer.Admitted = *admitted
	state, local := d.State()
	answer.Lineage = state.Lineage
	answer.Unsafe = fencesafety.Describe(fencesafety.Check(&state.Config, withMember(state, admitted)))
	// Its next incarnation must be newer than any that was heard, one of another
	// history too.
	for _, p := range local.Peers {
		if p.Node == request.Node {
			answer.Admitted.Incarnation.Counter = max(answer.Admitted.Incarnation.Counter, p.Counter)
		}
	}
	for _, m := range state.Members {
		answer.Members = append(answer.Members, cluster.Member{Name: m.Name, RaftID: m.RaftID, Links: m.Links, CertHash: m.CertHash})
	}
	d.log.Info("a node was admitted", "node", request.Node, "links", request.Links)
	return answer, nil
}

// signOf is what the request of a host shows, whose certificate has the name that it asks for.
func (d *Daemon) signOf(request *joinRequest, conn *tls.Conn) event.Looked {
	state, _ := d.State()
	m := state.Member(request.Node)
	own := m != nil && d.fromMember(conn, request.Node) && request.hasAddressesOf(m)
	return event.Looked{Node: request.Node, Sign: event.SignAsks, Lineage: request.History, Boot: request.Boot, Clone: !own, Copied: request.Copied, Former: request.Former}
}

// withMember returns the members including m, whose admission this node may not have applied yet.
func withMember(state *cluster.State, m *cluster.Member) []cluster.Member {
	if state.Member(m.Name) != nil {
		return state.Members
	}
	return append(slices.Clip(state.Members), *m)
}

// recordReplacement withdraws the proof of fencing from a name that a new host takes over, and
// tells whether it did.
func (d *Daemon) recordReplacement(state *cluster.State, node string) (bool, error) {
	known := slices.ContainsFunc(state.Removed, func(r cluster.Removed) bool { return r.Node == node })
	if m := state.Member(node); m != nil {
		known = true
		if _, replaced := state.ProvenFencing(node); replaced.After(m.Since) {
			return true, nil // a host that is refused asks every second
		}
	}
	if !known || len(state.Config.FenceDevices()) == 0 {
		return false, nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), joinTime)
	defer cancel()
	if reply := d.request(ctx, event.Request{Commands: []cluster.Command{{Event: cluster.Replacement(node)}}, By: "join of " + node}); reply.Err != nil {
		return false, reply.Err
	}
	return true, nil
}

// commitAdmit has a node admitted and returns the member as committed. A member
// that catches up by a snapshot meanwhile gets no answer, but sees the outcome.
func (d *Daemon) commitAdmit(admit *cluster.Admit) (*cluster.Member, error) {
	ctx, cancel := context.WithTimeout(context.Background(), joinTime)
	defer cancel()
	replies := make(chan event.Reply, 1)
	go func() { // ends with ctx
		replies <- d.Request(ctx, event.Request{Commands: []cluster.Command{{Admit: admit}}, By: "join of " + admit.Member.Name})
	}()
	for {
		changed := d.Changed()
		state, _ := d.State()
		if m := state.Member(admit.Member.Name); m != nil && m.RaftID == admit.Member.RaftID {
			return m, nil
		}
		select {
		case <-changed:
		case reply := <-replies:
			switch {
			case reply.Err != nil:
				return nil, reply.Err
			case reply.Admitted != nil:
				return reply.Admitted, nil
			}
			return nil, errors.New("the cluster did not confirm the node's membership")
		}
	}
}

// newMember checks a token and adds the cluster's secrets to the answer.
func (d *Daemon) newMember(request *joinRequest, addresses []netip.Addr, state *cluster.State, admit *cluster.Admit, answer *joinAnswer) error {
	token, err := keys.ParseToken(request.Token)
	if err != nil {
		return err
	}
	known := false
	for _, t := range state.Tokens {
		known = known || (t.Hash == token.Hash() && t.Expires.After(time.Now()))
	}
	if !known {
		return errors.New("the token is unknown, used or expired: 'ha token' on a member creates a new one")
	}
	for _, m := range state.Members {
		if m.Name != request.Node && strings.EqualFold(m.Name, request.Node) {
			return fmt.Errorf("there is a node %s: names have to differ in more than case", m.Name)
		}
	}
	if answer.Certificate, err = d.credentials.authority.Load().Issue(request.Request, request.Node, addresses); err != nil {
		return err
	}
	certificate, err := keys.ReadCertificate(answer.Certificate)
	if err != nil {
		return err
	}
	admit.TokenHash, admit.Member.CertHash = token.Hash(), keys.Hash(certificate)
	answer.Ring = d.credentials.ring()
	answer.Authority, answer.AuthorityKey, err = d.credentials.authority.Load().PEM()
	return err
}
