package mirror

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/vishvananda/netlink"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/volume"
	"linuxha/internal/driver/esp"
	"linuxha/internal/driver/gate"
	"linuxha/internal/driver/sockets"
	"linuxha/internal/host/cadence"
)

// This file has what the two nodes of a volume ask each other about ESP, over the cluster's TLS.

const (
	// probeAttempts allows for lost packets, and for those that discover the path's MTU.
	probeAttempts = 5
	// arrivalTime is how long the peer waits for each one.
	arrivalTime = 500 * time.Millisecond
	// trialKeyLifetime lets the kernel clean up after the test of a volume that is never created.
	trialKeyLifetime = time.Minute
)

// keyOffer gives the peer the key with which a node is about to send.
type keyOffer struct {
	Path esp.Path `json:"path"` // as the sender sees it
	Key  esp.Key  `json:"key"`
	// InUse is the ID of the key with which the node sends until it has the answer.
	InUse uint32 `json:"in_use,omitempty"`
	// AsksBack has the peer offer a new key too.
	AsksBack bool `json:"asks_back,omitempty"`
}

// send changes this node's key, after the peer has accepted the new one.
func (o keyOffer) send(ctx context.Context, host plugin.Host, peer, id string) error {
	ctx, cancel := context.WithTimeout(ctx, plugin.QuestionTime)
	defer cancel()
	if _, err := ask(ctx, host, peer, question{Volume: id, About: aboutKey, Offer: &o}); err != nil {
		return err
	}
	if err := o.Path.SendWith(o.Key); err != nil {
		return fmt.Errorf("on %s: %w", host.Node, err)
	}
	return nil
}

// probe fails unless a packet with the key reaches the peer, which then deletes the former keys. The packet
// has the full size, because a tunnel that relies on clamping TCP's MSS cannot do that inside ESP.
func (o keyOffer) probe(ctx context.Context, host plugin.Host, peer string) error {
	fullArrives, err := o.arrives(ctx, host, peer, esp.Full)
	if err != nil || fullArrives {
		return err
	}
	smallArrives, err := o.arrives(ctx, host, peer, esp.Small)
	if err != nil {
		return err
	}
	if !smallArrives {
		return fmt.Errorf("%s does not pass from %s to %s", volume.ESPName, host.Node, peer)
	}
	mtu, err := o.Path.MTU()
	if err != nil {
		return fmt.Errorf("on %s: %w", host.Node, err)
	}
	return fmt.Errorf("%s passes from %s to %s, but not at the MTU of %d bytes; lower the MTU to that of the path",
		volume.ESPName, host.Node, peer, mtu)
}

// arrives sends packets of one size until the peer has received one with the key.
func (o keyOffer) arrives(ctx context.Context, host plugin.Host, peer string, size esp.Size) (bool, error) {
	sent := keyOffer{Path: o.Path, Key: esp.Key{ID: o.Key.ID}}
	for range probeAttempts {
		if err := o.Path.Probe(size); err != nil {
			return false, fmt.Errorf("on %s: %w", host.Node, err)
		}
		answer, err := ask(ctx, host, peer, question{About: aboutProbe, Offer: &sent})
		if err != nil || answer.Arrived {
			return answer.Arrived, err
		}
	}
	return false, nil
}

// answerOffer is the other end of send and probe. It needs no instance, because a volume is tested
// before it is created.
func (a *Agent) answerOffer(ctx context.Context, q question) (arrived bool, err error) {
	if q.Offer == nil {
		return false, errors.New("the question has no key")
	}
	path := q.Offer.Path.Reversed()
	if q.About == aboutProbe {
		ctx, cancel := context.WithTimeout(ctx, arrivalTime)
		defer cancel()
		_ = cadence.Poll(ctx, func() (bool, error) { // The end of the wait is no error.
			arrived, err = path.HasReceived(q.Offer.Key.ID)
			return arrived, err
		})
		if err != nil || !arrived {
			return false, err
		}
		return true, path.AcceptOnly(q.Offer.Key.ID)
	}
	if err := path.Accept(q.Offer.Key, q.Offer.InUse); err != nil {
		return false, err
	}
	if in := a.running()[q.Volume]; in != nil && q.Offer.AsksBack {
		in.encryptor.renewKey()
	}
	return false, nil
}

// tryESP fails unless this node can send a new volume's data to the peer with ESP.
func tryESP(ctx context.Context, host plugin.Host, peer string, path esp.Path) error {
	offer := keyOffer{Path: path, Key: esp.NewKey()}
	offer.Key.Lifetime = trialKeyLifetime
	if err := offer.send(ctx, host, peer, ""); err != nil {
		return err
	}
	return offer.probe(ctx, host, peer)
}

var errPortIsTaken = errors.New("another volume has just taken the port; try again")

// releasePort deletes the gate, rules and keys that a former volume has left for a port. It fails while a
// socket of that volume may still send.
func releasePort(host plugin.Host, port uint16) error {
	if hasCopyAt(host.State(), host.Node, port) {
		return errPortIsTaken
	}
	const sending = 1<<netlink.TCP_ESTABLISHED | 1<<netlink.TCP_FIN_WAIT1 | 1<<netlink.TCP_CLOSE_WAIT | 1<<netlink.TCP_LAST_ACK | 1<<netlink.TCP_CLOSING
	hasRules, err := esp.HasRules(port)
	if err != nil {
		return err
	}
	isInUse := false
	err = sockets.Each(sending, func(s sockets.Socket) {
		if maySendOn(s, port) {
			isInUse = true
		}
	})
	if err != nil {
		return err
	}
	if hasRules && isInUse {
		return fmt.Errorf("a former volume still has a connection on port %d; try again in two minutes", port)
	}
	return errors.Join(gate.AdmitClear(port), esp.Remove(port))
}

// maySendOn ignores a closed socket without a timer. The kernel stops the timers of its own sockets when
// it closes them, so one of DRBD's whose peer has crashed sends no more, and stays until the next boot.
func maySendOn(s sockets.Socket, port uint16) bool {
	hasPort := s.Local.Port() == port || s.Remote.Port() == port
	isOpen := s.Inode != 0
	return hasPort && (isOpen || s.HasTimer)
}

func hasCopyAt(state *cluster.State, node string, port uint16) bool {
	for _, record := range state.Volumes {
		if own, _ := volume.CopiesOf(record, node); own.Node != "" && record.Port == int(port) {
			return true
		}
	}
	return false
}
