package faults

import "testing"

func TestLostData(t *testing.T) {
	acknowledged := Writes{"a": {1, 3}, "b": {1}}
	more, fewer := Writes{"a": {1, 2, 3}, "b": {1}}, Writes{"a": {1, 3}, "b": {3}}
	gone, kept := map[string][]string{"7": nil}, map[string][]string{"7": nil, "8": {"host2"}}
	for name, c := range map[string]struct {
		audit Audit
		holds bool
	}{
		"complete":           {Audit{Stored: more, Restored: acknowledged}, true},
		"no evidence":        {Audit{}, false},
		"lost in a failover": {Audit{Stored: fewer, Restored: more}, false},
		"lost in a restore":  {Audit{Stored: more, Restored: fewer, Reported: true}, false},
		"reported hole":      {Audit{Stored: more, Holes: gone, Reported: true}, true},
		"silent hole":        {Audit{Stored: more, Holes: gone}, false},
		"avoidable hole":     {Audit{Stored: more, Holes: kept, Reported: true}, false},
	} {
		if evidence := c.audit.lostData(acknowledged); (evidence == "") != c.holds {
			t.Errorf("%s: the evidence is %q", name, evidence)
		}
	}
}
