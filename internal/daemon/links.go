package daemon

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/core/event"
	"linuxha/internal/core/heartbeat"
)

// changeLinks gives this node other addresses, and starts the daemon anew with them. The
// others learn them from its report, which needs a link that stays as it is, or from announceMove.
func (d *Daemon) changeLinks(ctx context.Context, by string, c *client.LinkChange) ([]string, error) {
	links, err := d.resolveLinks(c.To)
	if err != nil {
		return nil, event.Refuse(cluster.RefusedInvalid, "%s: %v", d.settings.Node, err)
	}
	settings := *d.settings
	settings.Links = formatLinks(links)
	if slices.Equal(settings.Links, d.settings.Links) {
		return settings.Links, nil
	}
	if err := d.CheckSuccessor(ctx, d.options.Program); err != nil {
		return nil, fmt.Errorf("its daemon could not restart: %w", err)
	}
	repairs := d.replacesLost(settings.Links)
	if err := d.mayUse(settings.Links, repairs); err != nil || c.DryRun {
		return settings.Links, err
	}
	if !slices.Equal(c.From, d.settings.Links) || !d.relinking.CompareAndSwap(false, true) {
		return nil, errors.New("another change of its links is in progress: see 'ha link list'")
	}
	if !repairs {
		err = d.announce(ctx, cluster.Event{Kind: "node", Details: cluster.Ordered(by), Text: fmt.Sprintf("%s changes the links of %s to %s", by, settings.Node, strings.Join(settings.Links, ", "))})
	}
	if err == nil {
		err = writeJSON(d.root.settings(), settings, 0o644)
	}
	if err != nil {
		d.relinking.Store(false)
		return nil, err
	}
	d.options.Reload()
	return settings.Links, nil
}

// mayUse refuses links with which this node would be cut off from a member, or would share an
// address with a service. One that repairs a lost address is cut off already.
func (d *Daemon) mayUse(links []string, repairs bool) error {
	state, local := d.State()
	view := d.hostView()
	members := slices.Clone(state.Members)
	for i := range members {
		m := &members[i]
		if m.State != cluster.NodeOnline && !repairs {
			return event.Refuse(cluster.RefusedUnsafe, "%s is %s and would not learn the new addresses: links change only while all nodes are online", m.Name, m.State)
		}
		if m.Name == view.Node {
			m.Links = links
			continue
		}
		stays := repairs || local.Unwatched(state, m)
		for k := range min(len(links), len(view.Addresses)) {
			stays = stays || links[k] == view.Addresses[k] && view.Up(m.Name, k)
		}
		if !stays {
			return event.Refuse(cluster.RefusedUnsafe, "no other link works between %s and %s, so they would lose contact: repair one first, or add one with 'ha link add'", view.Node, m.Name)
		}
	}
	known := config.CheckMembers(&state.Config, state.Members)
	for _, p := range config.CheckMembers(&state.Config, members) {
		if !p.Remark && !slices.ContainsFunc(known, func(k config.Problem) bool { return k.At == p.At }) {
			return event.Refuse(cluster.RefusedInvalid, "%s: that is the address of %s, and moves with it", view.Node, p.At)
		}
	}
	return nil
}

// resolveLinks reads addresses and networks, and makes sure that the daemon can start with them.
func (d *Daemon) resolveLinks(texts []string) (links []netip.AddrPort, err error) {
	if len(texts) == 0 || len(texts) > heartbeat.MaxLinks {
		return nil, fmt.Errorf("a node has 1 to %d links", heartbeat.MaxLinks)
	}
	for _, text := range texts {
		if i := slices.Index(d.settings.Links, text); i >= 0 {
			links = append(links, d.local[i])
			continue
		}
		if network, err := netip.ParsePrefix(text); err == nil {
			if text, err = addressIn(network); err != nil {
				return nil, err
			}
		}
		parsed, err := parseLinks([]string{text}, d.local[0].Port())
		if err != nil {
			return nil, fmt.Errorf("%.60q is neither an address nor a network", text)
		}
		if !slices.Contains(d.local, parsed[0]) {
			if err := canListen(parsed[0]); err != nil {
				return nil, err
			}
		}
		links = append(links, parsed[0])
	}
	return links, nil
}

// addressIn returns this host's own address in a network.
func addressIn(network netip.Prefix) (string, error) {
	own, err := ownNetworks()
	if err != nil {
		return "", err
	}
	own = slices.DeleteFunc(own, func(p netip.Prefix) bool { return !network.Contains(p.Addr()) })
	switch len(own) {
	case 0:
		return "", fmt.Errorf("it has no address in %s%s", network, hint(nil))
	case 1:
		return own[0].Addr().String(), nil
	}
	return "", fmt.Errorf("it has several addresses in %s: name one as NODE=ADDRESS%s", network, hint(nil))
}

func canListen(address netip.AddrPort) error {
	if address.Addr().IsUnspecified() || address.Addr().IsMulticast() {
		return fmt.Errorf("%s is not the address of a host", address.Addr())
	}
	udp, err := net.ListenPacket("udp", address.String())
	if err == nil {
		udp.Close()
		var tcp net.Listener
		if tcp, err = net.Listen("tcp", address.String()); err == nil {
			return tcp.Close()
		}
	}
	return fmt.Errorf("it cannot use %s (%w)%s", address, errors.Unwrap(err), hint(nil))
}
