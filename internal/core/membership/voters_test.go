package membership

import (
	"slices"
	"strings"
	"testing"
)

// candidates reads "a+v b+ c-v w*": + online and caught up, - silent, . off, ~ online
// but behind; v votes, l leads (and votes), * is a witness, ! has vote = false, < stops its services, > is leaving, ? unheard,
// 0 has no log.
func candidates(text string) []Candidate {
	var list []Candidate
	for _, word := range strings.Fields(text) {
		c := Candidate{ID: uint64(word[0]), Name: word[:1], Heard: !strings.ContainsAny(word, "-.?"), HasLog: !strings.Contains(word, "0")}
		for _, mark := range word[1:] {
			switch mark {
			case '+':
				c.Online, c.CaughtUp = true, true
			case '~':
				c.Online = true
			case '.':
				c.Off = true
			case '<':
				c.Stopping = true
			case '>':
				c.Leaving = true
			case 'v':
				c.Voter = true
			case 'l':
				c.Voter, c.Leader = true, true
			case '!':
				c.NoVote = true
			case '*':
				c.Witness = true
			}
		}
		list = append(list, c)
	}
	return list
}

func TestVoters(t *testing.T) {
	for _, test := range []struct{ have, want string }{
		{"a+l", "a"},
		{"a+l b+", "ab"},
		{"a+l b~", "a"}, // not caught up
		{"a+l b+v c+", "abc"},
		{"a+l b+v c+v d+", "abc"}, // d stays a satellite
		{"a+l b+v c+v d+ e+", "abcde"},
		{"a+l b+v c+v d+v e+v f+", "abcde"},
		{"a+l b+v c+v d+v e+v f+ g+", "abcdefg"},
		{"a+l b+v c+v d+v e+v f+v g+v h+", "abcdefg"},
		{"a+l b+v c-v", "abc"},           // silent, not confirmed off: it keeps its vote
		{"a+l b+v c.v", "ab"},            // confirmed off
		{"a+l b+v c.v d+", "abd"},        // a satellite takes its place
		{"a+l b+v c+v d+v e.v", "abc"},   // four are left: three vote
		{"b+l a+v c+v d+v e.v", "abc"},   // the leader is among them
		{"d+l a+v b+v c+v e.v", "abd"},   // whoever it is
		{"a+l b+v c+v d-v e.v", "abcd"},  // nobody leaves while one is uncertain
		{"a+l b+v c+v d-v e-v", "abcde"}, //
		{"a+l b+v w+*", "abw"},           // a witness makes an even number odd
		{"a+l b+v c+v w+v*", "abc"},      // and leaves when it is odd
		{"a+l b.v w+v*", "a"},            // {a,b,w}, b off: a alone, in one change
		{"a+l b+v w-v*", "abw"},          // a silent witness is a silent voter
		{"a+l b+v w+v* x+*", "abw"},      // the witness that votes goes on
		{"a+l b+v w.v* x+*", "abx"},      //
		{"w+l* a+", "a"},                 // a witness that leads makes the node a voter
		{"a.v b.v", ""},
		{"a+l b+v c+v d+ w+*", "abcdw"},           // two sites of two
		{"a+l b+v c+v d+v w-v*", "abcdw"},         //
		{"a+l b+v c+v d+v w.v*", "abc"},           //
		{"a+l b+v c+v d.v w+v*", "abc"},           //
		{"a+l b+v c.v d.v w+v*", "abw"},           //
		{"a+l b+v c+v d+v e+ w+v*", "abcde"},      //
		{"a+l b+v c+v d+v e+v f+ w+*", "abcdefw"}, // two sites of three
		{"a+l b+v c+v d+v e+v f+v g+v h+ w+*", "abcdefg"},
		{"a+l b+!", "a"},
		{"a+l b+v c+!", "ab"},
		{"a+l b+v c.v d+!", "ab"},   // it replaces no voter
		{"a+l b+v c+v! d+", "abd"},  // another satellite takes its place
		{"a+l! b+v", "b"},           //
		{"a+l b+v! c-v", "abc"},     // its vote is needed
		{"a+l b+v c-v!", "abc"},     // a silent voter keeps its vote
		{"a+l b+v! w+v*", "a"},      //
		{"a+l b+v c+v! w+*", "abw"}, //
		{"a>l b+!", "a"},            // the last voter leaves
		{"a. b+l!", "b"},            // no other node can take the vote yet
		{"a. b+l! w+*", "b"},
		{"a+l b+v c>v", "ab"},            // c is leaving
		{"a+l b>v", "a"},                 //
		{"a+l b>v c-v", "abc"},           // without b, nobody could decide
		{"a>l b+v c-v", "abc"},           // ... whoever leads
		{"a+l b>v c.v", "a"},             // c is confirmed off: now b may go
		{"a+l b>v c-v d+", "acd"},        // a satellite takes its place
		{"a+l b>v c>v d-v e+v", "ade"},   // two of three are heard
		{"a+l b>v c>v d-v e-v", "abcde"}, // both are needed
		{"a+l b>v w+v*", "a"},            // the witness goes with it
		{"a+l b>?v c-v", "abc"},          // what is not heard does not help
		{"a+l b.v c-v", "abc"},           // b is off, c silent: without c, a could decide nothing
		{"a+l b.v c.v", "a"},             //
		{"a-v b>l w+v*", "abw"},          // b has to stay, and with it the witness
		{"a-v b>l w-v*", "abw"},          //
		{"a.v b-v w+l*", "abw"},          // a witness never votes beside one other
	} {
		var got string
		for _, id := range Voters(candidates(test.have), fenced) {
			got += string(rune(id))
		}
		if got != test.want {
			t.Errorf("%s: voters %q, want %q", test.have, got, test.want)
		}
	}
}

func TestNext(t *testing.T) {
	for _, test := range []struct{ have, want string }{
		{"a+l b>v c+v", "ac"},       // the leader stays, so the change is made at once
		{"a>l b+v c>v", "abc"},      // it hands over first
		{"a>l b>v c+", "abc"},       // to a node that needs a vote for that
		{"w+l* a+", "aw"},           //
		{"a+ b>v w+l*", "abw"},      //
		{"a+ b>v c>v w+l*", "acw"},  // not four, with a witness among them
		{"a+ b<v c<v w+l*", "acw"},  // b and c are leaving, and still run services
		{"a+ b-v c<v w+l*", "abw"},  // a silent voter keeps its vote
		{"a+ b>v c>l w+v*", "acw"},  //
		{"a+ b>v c>l w+?v*", "abc"}, // who is not heard goes first
		{"a+v bv c>l w+*", "abcw"},  // b is joining, and stays
		{"a+v b>l c+ w+v*", "abcw"}, // only the leader has to go
	} {
		var got string
		for _, id := range Next(candidates(test.have), fenced) {
			got += string(rune(id))
		}
		if got != test.want {
			t.Errorf("%s: voters %q, want %q", test.have, got, test.want)
		}
	}
}

// Voting nodes are odd in number but for two, and never fewer than they could be.
func TestVotersOfAllSizes(t *testing.T) {
	for n := 1; n <= 12; n++ {
		var list []Candidate
		for i := range n {
			list = append(list, Candidate{ID: uint64(i + 1), Name: string(rune('a' + i)), Online: true, Heard: true, CaughtUp: true, Voter: i == 0, Leader: i == 0})
		}
		got := Voters(list, fenced)
		want := []int{1, 2, 3, 3, 5, 5, 7, 7, 7, 7, 7, 7}[n-1]
		if len(got) != want || !slices.Contains(got, 1) || !slices.IsSorted(got) {
			t.Errorf("%d nodes: voters %v, want %d", n, got, want)
		}
	}
}

func fenced(_, _ string) bool   { return false }
func unfenced(_, _ string) bool { return true }

func TestThirdVote(t *testing.T) {
	for _, test := range []struct {
		have, want string
		cLeaves    bool // with its vote, and a majority stays
	}{
		{"a+l b+v c>v", "abc", true},
		{"a+l b<v c>v", "abc", true},
		{"a+v b+v c>l", "abc", true},
		{"a+l b-v c>v", "abc", false}, // its vote is needed
		{"a+l b>v c>v", "a", false},
		{"a+l b.v c>v", "a", false},
		{"a+l b+v c>v d+", "abd", false},
		{"a+l b+v c>v!", "ab", false},
		{"a+l b+v d.v", "abd", false},
		{"a+l b+ d.", "abd", false},
		{"a+l b+v d. e.v", "abe", false},
		{"a+l b+v w.v*", "abw", false},
		{"a+l b+v d.v0", "ab", false}, // it was removed
		{"a+l b+v d~", "ab", false},
		{"a+l b-v d.", "ab", false},
	} {
		list := candidates(test.have)
		var got string
		for _, id := range Next(list, unfenced) {
			got += string(rune(id))
		}
		leaves := strings.Contains(test.have, "c>") && strings.Contains(got, "c") && MajorityStays(list)
		if got != test.want || leaves != test.cLeaves {
			t.Errorf("%s: voters %q, want %q; c leaves with its vote: %t", test.have, got, test.want, leaves)
		}
	}
}
