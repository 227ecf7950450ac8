package status

import (
	"strings"

	"linuxha/client"
)

// These functions word states for people. JSON and metrics keep the released terms.

// NodeWord returns the state of a node.
func NodeWord(n *client.Node) string {
	if n.State == "unclean" {
		return "lost"
	}
	return n.State
}

// StateWord returns the state of a named service.
func StateWord(state client.ClientState) string { return strings.ReplaceAll(string(state), "-", " ") }

// CopyWord returns the state of a database's copy.
func CopyWord(state client.CopyState) string {
	switch state {
	case client.CopyRevoked:
		return "cut off"
	case client.CopySealed:
		return "awaiting a primary"
	}
	return string(state)
}

// HasPrimary reports whether a resource is a database or a volume, whose users know a primary, and no promoted instance.
func HasPrimary(s *client.Status, id string) bool {
	return s.Database(id) != nil || Volume(s, id) != nil
}
