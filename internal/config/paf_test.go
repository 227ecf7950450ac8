package config

import "testing"

func TestPAFIsRemarkedOn(t *testing.T) {
	for agent, want := range map[string]int{"pgsqlms": 1, "pgsql": 0} {
		cfg, err := Parse(Source{Name: "t.hcl", Text: []byte(`resource "pg" { agent = "ocf:heartbeat:` + agent + `" }`)})
		if err != nil {
			t.Fatal(err)
		}
		if got := CheckPAF(cfg); len(got) != want || want > 0 && !got[0].Remark {
			t.Errorf("%s: %+v", agent, got)
		}
	}
}
