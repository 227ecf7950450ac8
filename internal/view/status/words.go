package status

import (
	"fmt"
	"strings"

	"linuxha/client"
)

// This file words the states of nodes and copies for people. The status carries the results. The
// command line calls the same functions, so that it also has words for the status of an older daemon.

// NodeLabel returns the state of a node that matters most, with the others in its note.
func NodeLabel(s *client.Status, n *client.Node) client.Label {
	label := mainLabel(s, n)
	var notes []string
	add := func(holds bool, note string) {
		if holds && note != label.Word {
			notes = append(notes, note)
		}
	}
	add(n.Suspect, "suspect")
	add(n.Restarting, "only its daemon")
	add(n.Stale, "at last contact")
	add(n.Standby, wordStandby)
	add(n.Maintenance, wordMaintenance)
	add(n.Detached, "services left running")
	label.Note = strings.Join(notes, ", ")
	return label
}

const (
	wordStandby     = "standby"
	wordMaintenance = "maintenance"
)

func mainLabel(s *client.Status, n *client.Node) client.Label {
	switch {
	case IsUnseen(s, n):
		return label("unknown", client.LabelUnknown)
	case n.Bypassed:
		return label("lost", client.LabelWarn)
	case n.State == "unclean":
		return label("lost", client.LabelBad)
	case n.Stale:
		return label(n.State, client.LabelUnknown)
	case n.Detached:
		return label(n.State, client.LabelWarn)
	case n.Restarting:
		return label("restarting", client.LabelBusy)
	case n.Silent:
		return label("silent", client.LabelWarn)
	case n.State == "pending":
		return label(n.State, client.LabelBusy)
	case n.State != "online":
		return label(n.State, client.LabelOff)
	case n.Leaving:
		return label("shutting down", client.LabelBusy)
	case n.Standby:
		return label(wordStandby, client.LabelOff)
	case n.Maintenance:
		return label(wordMaintenance, client.LabelWarn)
	}
	return label(n.State, client.LabelOK)
}

// IsUnseen reports whether a node counts as unclean only because the answering satellite does not watch it.
func IsUnseen(s *client.Status, n *client.Node) bool {
	return n.Unwatched && !s.Quorate && n.State == "unclean"
}

// NodePhrase returns the label of a node in the form that follows "beta is".
func NodePhrase(s *client.Status, n *client.Node) string {
	switch word := mainLabel(s, n).Word; {
	case word == wordStandby || word == wordMaintenance:
		return "in " + word
	case n.Restarting:
		return word + " the daemon"
	default:
		return word
	}
}

// DatabaseLabel returns the state of a database, with its reason or with what protects its commits.
func DatabaseLabel(d *client.Database) client.Label {
	state, isServing := string(d.State), d.State == client.DatabaseServing
	switch {
	case d.AddressDown != "":
		return label("the primary runs, but its virtual IP "+d.AddressDown+" is down", client.LabelBad)
	case isServing && d.Confirmations == 0:
		return label(state+" without a synchronous replica", client.LabelWarn)
	case isServing && d.Confirmations == 1:
		return label(state+", 1 replica confirms each commit", client.LabelOK)
	case isServing:
		return label(fmt.Sprintf("%s, %d replicas confirm each commit", state, d.Confirmations), client.LabelOK)
	case d.State == client.DatabaseBlocked || d.State == client.DatabaseWaiting:
		return label(state+": "+d.Why, client.LabelBad)
	case d.Why != "":
		return label(state+": "+d.Why, client.LabelWarn)
	}
	return label(state, client.LabelWarn)
}

// CopyLabel returns the state of a database's copy.
func CopyLabel(d *client.Database, c *client.Copy) client.Label {
	l := copyState(c.State)
	hasFault := c.Problem != "" || len(c.Findings) > 0
	switch {
	case c.State == client.CopyPrimary && d.State == client.DatabaseWaiting:
		l.Level = client.LabelBad
	case hasFault && l.Level != client.LabelBad:
		l.Level = client.LabelWarn
	}
	return l
}

func copyState(state client.CopyState) client.Label {
	switch state {
	case client.CopyPrimary, client.CopyStreaming:
		return label(string(state), client.LabelOK)
	case client.CopyUnusable, client.CopyFull:
		return label(string(state), client.LabelBad)
	case client.CopySuperseded:
		return label(string(state), client.LabelWarn)
	case client.CopyRevoked:
		return label("cut off", client.LabelWarn)
	case client.CopySealed:
		return label("awaiting a primary", client.LabelBusy)
	case client.CopyStopped, client.CopyOffline:
		return label(string(state), client.LabelOff)
	case client.CopyUnknown:
		return label(string(state), client.LabelUnknown)
	}
	return label(string(state), client.LabelBusy)
}

// VolumeCopyLabel returns the state of a volume's copy. A fault takes the place of the state.
func VolumeCopyLabel(v *client.Volume, c *client.VolumeCopy) client.Label {
	switch {
	case v.Frozen && v.Primary == c.Node:
		return client.Label{Word: "frozen", Note: c.Problem, Level: client.LabelBad}
	case c.Fault == client.VolumeDiverged:
		return label("diverged", client.LabelBad)
	case c.Fault != "":
		return client.Label{Word: "failed", Note: c.Problem, Level: client.LabelBad}
	case c.State == client.VolumeCopyCurrent:
		return label("current", client.LabelOK)
	case c.State == client.VolumeCopySynchronising:
		return label("synchronising", client.LabelBusy)
	case c.State == client.VolumeCopyMissing:
		return label("missing", client.LabelOff)
	case c.State == client.VolumeCopySetAside:
		return label("set aside", client.LabelWarn)
	}
	return client.Label{Word: "stale", Note: "it may lack writes", Level: client.LabelWarn}
}

func label(word string, level client.LabelLevel) client.Label {
	return client.Label{Word: word, Level: level}
}

// addLabels labels the nodes, databases and copies. Those of services depend on problems, so health adds them.
func (v *View) addLabels() {
	for i := range v.Nodes {
		v.Nodes[i].Label = NodeLabel(&v.Status, &v.Nodes[i])
	}
	for i := range v.Databases {
		d := &v.Databases[i]
		d.Label = DatabaseLabel(d)
		for j := range d.Copies {
			d.Copies[j].Label = CopyLabel(d, &d.Copies[j])
		}
	}
	for _, volume := range v.Volumes {
		for i := range volume.Copies {
			volume.Copies[i].Label = VolumeCopyLabel(&volume, &volume.Copies[i])
		}
	}
}

// HasPrimary reports whether a resource is a database or a volume, whose users know a primary, and no promoted instance.
func HasPrimary(s *client.Status, id string) bool {
	return s.Database(id) != nil || Volume(s, id) != nil
}
