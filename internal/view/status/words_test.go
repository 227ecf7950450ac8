package status

import (
	"testing"

	"linuxha/client"
)

func TestTheWordsOfANode(t *testing.T) {
	for _, tt := range []struct {
		node          client.Node
		text, phrase  string
		level         client.LabelLevel
		withoutQuorum bool
	}{
		{client.Node{State: "online", Leader: true}, "online", "online", client.LabelOK, false},
		{client.Node{State: "online", Standby: true, Maintenance: true},
			"standby (maintenance)", "in standby", client.LabelOff, false},
		{client.Node{State: "online", Leaving: true}, "shutting down", "shutting down", client.LabelBusy, false},
		{client.Node{State: "pending", Restarting: true},
			"restarting (only its daemon)", "restarting the daemon", client.LabelBusy, false},
		{client.Node{State: "offline", Standby: true}, "offline (standby)", "offline", client.LabelOff, false},
		{client.Node{State: "offline", Stale: true}, "offline (at last contact)", "offline", client.LabelUnknown, true},
		{client.Node{State: "unclean", Suspect: true}, "lost (suspect)", "lost", client.LabelBad, false},
		{client.Node{State: "unclean", Bypassed: true}, "lost", "lost", client.LabelWarn, false},
		{client.Node{State: "unclean"}, "lost", "lost", client.LabelBad, true},
		{client.Node{State: "unclean", Unwatched: true}, "unknown", "unknown", client.LabelUnknown, true},
	} {
		s := &client.Status{Quorate: !tt.withoutQuorum}
		label, phrase := NodeLabel(s, &tt.node), NodePhrase(s, &tt.node)
		if label.String() != tt.text || label.Level != tt.level || phrase != tt.phrase {
			t.Errorf("%+v and %q, want %q, %s and %q", label, phrase, tt.text, tt.level, tt.phrase)
		}
	}
}
