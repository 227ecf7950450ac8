package daemon

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"

	"linuxha/internal/driver/keys"
	"linuxha/internal/driver/link"
)

// AlreadyNode is the result of an Init or Join that asks for the node that this host is
// already. Nothing was changed.
type AlreadyNode struct{ Settings }

func (a *AlreadyNode) Error() string {
	return fmt.Sprintf("this host is already set up as node %s of cluster %s", a.Node, a.Cluster)
}

// checkRepeat returns nil on a host that is no node. On a node it returns an *AlreadyNode, or
// an error with the differences between the node and the request.
func checkRepeat(root Root, node string, links []netip.AddrPort, others func(*Settings) ([]string, error)) error {
	s, err := ReadSettings(root)
	if errors.Is(err, ErrNoCluster) {
		return nil
	} else if err != nil {
		return err
	}
	differences, err := others(s)
	if err != nil {
		return err
	}
	if node != s.Node {
		differences = append(differences, fmt.Sprintf("the node's name is not %q", node))
	}
	if len(links) > 0 && !slices.Equal(formatLinks(links), s.Links) {
		differences = append(differences, fmt.Sprintf("its links are %s, not %s ('ha link' changes them)", strings.Join(s.Links, ", "), strings.Join(formatLinks(links), ", ")))
	}
	already := &AlreadyNode{*s}
	if len(differences) == 0 {
		return already
	}
	return fmt.Errorf("%v (%s), and nothing was changed:\n  %s\nto set it up differently, remove it from its cluster, and empty %s and %s",
		already, root.settings(), strings.Join(differences, "\n  "), root.path("etc/ha"), root.path("var/lib/ha"))
}

func (o *InitOptions) checkRepeat(root Root, links []netip.AddrPort) error {
	return checkRepeat(root, o.Node, links, func(s *Settings) (differences []string, _ error) {
		if o.Cluster != s.Cluster {
			differences = append(differences, fmt.Sprintf("the cluster's name is not %q", o.Cluster))
		}
		if s.InitialDetection != "" && o.Detection.Preset != s.InitialDetection {
			differences = append(differences, fmt.Sprintf("it was created with --detection %s, not %s (the cluster block changes that)", s.InitialDetection, o.Detection.Preset))
		}
		return differences, nil
	})
}

// checkRepeat uses the token only to identify the cluster, so it may be used up or expired.
func (o *JoinOptions) checkRepeat(root Root, links []netip.AddrPort, token keys.Token) error {
	return checkRepeat(root, o.Node, links, func(s *Settings) (differences []string, _ error) {
		c, err := readCredentials(root, s.Node)
		if err != nil {
			return nil, err
		}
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
		return differences, nil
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
