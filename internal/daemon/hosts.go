package daemon

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"io"
	"time"

	"linuxha/client"
	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/driver/register/caller"
	"linuxha/internal/driver/register/disk"
	"linuxha/internal/driver/stream"
)

// AskHost has the daemon of a member answer.
func (d *Daemon) AskHost(ctx context.Context, node string, q client.HostQuestion) (*client.HostView, error) {
	state, _ := d.State()
	if q.Tiebreaker != nil || q.SBD { // a member that hangs must not hold up 'ha apply' or 'ha tiebreaker'
		limit := checkTime
		if q.Tiebreaker != nil {
			limit += caller.ProbeTime(q.Tiebreaker)
		}
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, limit)
		defer cancel()
	}
	v := &client.HostView{}
	switch m := state.Member(node); {
	case node == d.settings.Node:
		v = d.answerHost(ctx, q)
	case m == nil:
		return nil, event.Refuse(cluster.RefusedNotFound, "there is no node %.60q", node)
	default:
		if err := plugin.Ask(ctx, d, m, stream.ProtocolHost, q, v); err != nil {
			return nil, err
		}
	}
	if v.Error != nil {
		return nil, v.Error
	}
	return v, nil
}

// errNotTakingPart is the answer between two cores.
var errNotTakingPart = errors.New("it is not taking part in the cluster just now")

// serveHost answers a member.
func (d *Daemon) serveHost(conn *tls.Conn, peer string) {
	defer conn.Close()
	var q memberQuestion
	if !d.readQuestion(conn, peer, &q) {
		return
	}
	_, local := d.State()
	d.moves.note(peer, q.MovedTo, local)
	ctx := context.Background() // Each part has its own time limit.
	if q.Volume != nil && q.Volume.Do == client.VolumeRehearse {
		ctx = untilClosed(conn) // It could keep its snapshot for hours after its command was interrupted.
	}
	answer := d.answerHost(ctx, q.HostQuestion)
	conn.SetDeadline(time.Now().Add(checkTime))
	if err := json.NewEncoder(conn).Encode(answer); err != nil {
		d.log.Debug("cannot answer a query about this host", "from", peer, "error", err)
	}
}

// untilClosed returns a context that ends when either side closes a connection on which nothing more is to arrive.
func untilClosed(conn *tls.Conn) context.Context {
	ctx, cancel := context.WithCancel(context.Background())
	conn.SetReadDeadline(time.Time{})
	go func() {
		defer cancel()
		_, _ = io.Copy(io.Discard, conn) // An error ends it too.
	}()
	return ctx
}

// readQuestion reads what a peer asks, and tells whether it is to be answered: only members are.
func (d *Daemon) readQuestion(conn *tls.Conn, peer string, question any) bool {
	if !d.fromMember(conn, peer) {
		return false
	}
	err := plugin.ReadQuestion(conn, question)
	if err != nil {
		d.log.Debug("cannot read a query", "from", peer, "error", err)
	}
	return err == nil
}

// fromMember reports whether a connection comes from a member, with the key that it joined with.
func (d *Daemon) fromMember(conn *tls.Conn, peer string) bool {
	state, _ := d.State()
	return state.Member(peer) != nil && d.allowed(peer, conn.ConnectionState().PeerCertificates[0]) == nil
}

func (d *Daemon) answerHost(ctx context.Context, q client.HostQuestion) *client.HostView {
	v := d.hostView()
	var err error
	switch {
	case q.Links != nil:
		v.Addresses, err = d.changeLinks(ctx, q.By, q.Links)
	case q.Test != nil:
		v.Tested, err = d.testAgent(ctx, q.By, q.Test)
	case q.Device != "":
		v.Tested, err = d.tryDevice(q.Device)
	case q.Journal != "":
		v.Journal, err = d.failureJournal(ctx, q.Journal)
	case q.Log != nil:
		v.Log, err = d.readLog(ctx, q.Log)
	case q.Handover != nil:
		v.Handover, err = d.answerHandover(ctx, q.By, q.Handover)
	case q.Tiebreaker != nil:
		v.Tiebreaker = d.testStore(ctx, q.Tiebreaker)
	case q.SBD:
		v.SBDRuns = new(bool)
		*v.SBDRuns, err = disk.SBDRuns()
	case !q.Since.IsZero():
		v.Files = d.reportFiles(ctx, q.Since)
	case q != client.HostQuestion{By: q.By}: // An empty question gets only the view.
		err = d.askFeatures(ctx, q, v)
		state, _ := d.State()
		v.Index = state.Index // The feature may have committed something.
	}
	if err != nil && !errors.As(err, &v.Error) {
		v.Error = event.Refuse(cluster.RefusedConflict, "%s: %v", v.Node, err)
	}
	return v
}

func (d *Daemon) hostView() *client.HostView {
	state, local := d.State()
	v := &client.HostView{Index: state.Index, Node: d.settings.Node, Addresses: d.settings.Links, InFlight: local.InFlight, Hears: map[string][]client.Link{}}
	v.AddressLost = d.lostLinks(local) != nil
	v.OnlyVoters = local.OnlyVoters(state.Member(v.Node))
	for _, p := range local.Peers {
		for _, l := range p.Links {
			v.Hears[p.Node] = append(v.Hears[p.Node], client.Link{Link: l.Link, Up: l.Up, Age: l.Age, Loss: l.Loss})
		}
	}
	return v
}

// announce logs what is about to be done on this host. It fails without quorum.
func (d *Daemon) announce(ctx context.Context, e cluster.Event) error {
	e.Node = d.settings.Node
	if reply := d.request(ctx, event.Request{Commands: []cluster.Command{{Event: &e}}}); reply.Err != nil {
		return reply.Err
	}
	return nil
}
