package daemon

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/driver/keys"
	"linuxha/internal/driver/link"
)

// AlreadyNode is the result of an Init or Join that asks for the node that this host is
// already. Nothing was changed.
type AlreadyNode struct {
	Settings
	Unconfirmed bool // there are other members, and none with quorum has answered
}

func (a *AlreadyNode) Error() string {
	return fmt.Sprintf("this host is already set up as node %s of cluster %s", a.Node, a.Cluster)
}

// checkRepeat returns nil on a host that is no node. On a node it returns an *AlreadyNode, or
// an error if the node differs from the request or was removed from its cluster.
func checkRepeat(ctx context.Context, root Root, node string, links []netip.AddrPort, others func(*Settings, *credentials) []string) error {
	s, err := ReadSettings(root)
	if errors.Is(err, ErrNoCluster) {
		return nil
	} else if err != nil {
		return err
	}
	c, err := readCredentials(root, s.Node)
	if err != nil {
		return err
	}
	differences := others(s, c)
	if node != s.Node {
		differences = append(differences, fmt.Sprintf("the node's name is not %q", node))
	}
	if len(links) > 0 && !slices.Equal(formatLinks(links), s.Links) {
		differences = append(differences, fmt.Sprintf("its links are %s, not %s ('ha link' changes them)", strings.Join(s.Links, ", "), strings.Join(formatLinks(links), ", ")))
	}
	already, files := &AlreadyNode{Settings: *s}, root.path("etc/ha")+" and "+root.path("var/lib/ha")
	if len(differences) > 0 {
		return fmt.Errorf("%v (%s), and nothing was changed:\n  %s\nto set it up differently, remove it from its cluster, and empty %s",
			already, root.settings(), strings.Join(differences, "\n  "), files)
	}
	members, err := readMembers(root)
	if err != nil {
		return err
	}
	members = slices.DeleteFunc(members, func(m cluster.Member) bool { return m.Name == s.Node })
	answer := askMembers(ctx, c.identity, members)
	if answer.Removed {
		return fmt.Errorf("this host was node %s of cluster %s, but has been removed or replaced; nothing was changed\n"+
			"to add it again, stop its daemon, empty %s, and run 'ha join' with a new token", s.Node, s.Cluster, files)
	}
	already.Unconfirmed = len(members) > 0 && !answer.Quorate
	return already
}

// askMembers returns the answer of a member with quorum, if there is one. A confirmation outweighs
// a denial, since a member may not have applied a recent admission yet.
func askMembers(ctx context.Context, identity *keys.Identity, members []cluster.Member) (best membershipAnswer) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	answers := make(chan membershipAnswer, len(members))
	for _, m := range members {
		go func() { // ends with ctx
			addresses, _ := link.ParseAddresses(m.Links)
			answer, _ := askMember(ctx, identity, m.Name, addresses)
			answers <- answer
		}()
	}
	for range members {
		if answer := <-answers; answer.Removed {
			best = answer
		} else if answer.Quorate {
			return answer
		}
	}
	return best
}

func (o *InitOptions) checkRepeat(root Root, links []netip.AddrPort) error {
	return checkRepeat(context.Background(), root, o.Node, links, func(s *Settings, _ *credentials) (differences []string) {
		if o.Cluster != s.Cluster {
			differences = append(differences, fmt.Sprintf("the cluster's name is not %q", o.Cluster))
		}
		if s.InitialDetection != "" && o.Detection.Preset != s.InitialDetection {
			differences = append(differences, fmt.Sprintf("it was created with --detection %s, not %s (the cluster block changes that)", s.InitialDetection, o.Detection.Preset))
		}
		return differences
	})
}

// checkRepeat uses the token only to identify the cluster, so it may be used up or expired.
func (o *JoinOptions) checkRepeat(ctx context.Context, root Root, links []netip.AddrPort, token keys.Token) error {
	return checkRepeat(ctx, root, o.Node, links, func(s *Settings, c *credentials) (differences []string) {
		first, _ := os.ReadFile(root.key(authorityCertificate)) // the token may be older than a key rotation
		if !slices.ContainsFunc(append([]keys.AuthorityPEM{{Certificate: first}}, c.shared.Load().Authorities...), func(a keys.AuthorityPEM) bool {
			authority, err := keys.ReadCertificate(a.Certificate)
			return err == nil && token.Pinned(authority)
		}) {
			differences = append(differences, "the token is for another cluster, or for keys that have been rotated since")
		}
		if own, _ := link.ParseAddresses(s.Links); len(links) == 0 && len(own) > 0 && own[0].Port() != o.Port {
			differences = append(differences, fmt.Sprintf("its port is %d, not %d", own[0].Port(), o.Port))
		}
		return differences
	})
}

// Running reports whether the node's daemon accepts connections.
func Running(root Root) bool {
	conn, err := net.Dial("unix", root.Socket())
	if err == nil {
		conn.Close()
	}
	return err == nil
}
