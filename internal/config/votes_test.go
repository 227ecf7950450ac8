package config

import (
	"strings"
	"testing"

	"linuxha/internal/cluster"
)

func TestCheckVotes(t *testing.T) {
	members := []cluster.Member{{Name: "a"}, {Name: "b"}, {Name: "c"}, {Name: "d"}}
	for _, test := range []struct {
		text    string
		members int
		want    string
		refused bool
	}{
		{`node "a" { vote = true }`, 1, "", false},
		{`node "b" { vote = false }`, 1, "", false},
		{`node "A" { vote = false }`, 1, "no voter would be left", true},
		{`node "a" { vote = false }` + "\n" + `node "later" {}`, 1, "no voter would be left", true},
		{`node "a" { vote = false }` + "\n" + `node "b" { witness = true }`, 2, "no voter would be left", true},
		{`node "b" { vote = false }`, 2, "a is the only voter", false},
		{`node "b" { vote = false }`, 3, "only a and c vote", false},
		{`node "b" { vote = false }` + "\n" + `node "d" { witness = true }`, 4, "", false},
		{`node "b" { vote = false }`, 4, "", false},
	} {
		cfg, err := Parse(Source{Name: "c.hcl", Text: []byte(test.text)})
		if err != nil {
			t.Fatal(err)
		}
		if cfg, err = Parse(Source{Name: "printed.hcl", Text: Format(cfg)}); err != nil {
			t.Fatal(err)
		}
		switch got := CheckVotes(cfg, members[:test.members]); {
		case test.want == "" && got == nil:
		case test.want == "" || len(got) != 1 || !strings.Contains(got[0].Text, test.want) || got[0].Remark == test.refused:
			t.Errorf("%s with %d members: %+v, want %q", test.text, test.members, got, test.want)
		}
	}
}

func TestAWitnessNeedsItsVote(t *testing.T) {
	_, err := Parse(Source{Name: "c.hcl", Text: []byte("node \"a\" {\n witness = true\n vote = false\n}")})
	if err == nil || !strings.Contains(err.Error(), "remove witness or vote") {
		t.Errorf("got %v", err)
	}
}
