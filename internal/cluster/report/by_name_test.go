package report

import (
	"slices"
	"testing"
	"time"
)

func TestByName(t *testing.T) {
	moves := Effect{Service: "ip", Outcome: Moves, To: []string{"b"}, Outage: time.Second}
	r := Report{
		Services: []Service{
			{ID: "ip", Name: "web", AddressOf: "web-clone", State: Serving, On: []string{"a"}, Next: "b", Worst: &moves},
			{ID: "web-clone", Name: "web", Kind: "clone", State: Serving, On: []string{"a", "b"}, Ready: true},
			{ID: "db", Name: "db", State: Stopped},
			{ID: "db-ip", Name: "db", AddressOf: "db", State: Away},
		},
		Singles: []Scenario{{Effects: []Effect{{Service: "web-clone", Outcome: Fewer}, moves}}},
	}
	named := ByName(r)
	if len(named.Services) != 2 || named.Services[1].ID != "db" || named.Services[1].State != Stopped {
		t.Fatalf("%+v", named.Services)
	}
	if web := named.Services[0]; web.ID != "web" || !slices.Equal(web.On, []string{"a"}) || web.Ready || web.Worst.Service != "web" {
		t.Errorf("%+v", web)
	}
	if effects := named.Singles[0].Effects; len(effects) != 1 || effects[0].Service != "web" || effects[0].Outcome != Moves {
		t.Errorf("%+v", effects)
	}
	if r.Services[0].Worst.Service != "ip" || len(r.Singles[0].Effects) != 2 {
		t.Errorf("the report itself has changed: %+v", r)
	}
}
