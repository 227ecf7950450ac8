package status

import (
	"slices"
	"testing"

	"linuxha/client"
)

func TestAnAddressIsDownUntilItsOwnInstanceWorks(t *testing.T) {
	x := newExample(t, exampleConfig+`
resource "nginx" { agent = "ocf:test:web" }
clone "pool" { resource = "nginx" }
resource "front" {
  agent  = "ha:ip"
  params = { address = "10.9.0.9", serves = "pool" }
}`)
	x.result("a", "nginx", "start", 0, 0)
	x.result("b", "front", "start", 0, 0)
	if v := x.view(); v.Service("front").State != client.ServiceDown || !slices.Equal(v.Misplaced, []Misplaced{{"front", "b", "pool"}}) {
		t.Errorf("%+v, %+v", v.Service("front"), v.Misplaced)
	}
	x.result("b", "nginx", "start", 0, 0)
	if v := x.view(); v.Service("front").State != client.ServiceUp || v.Misplaced != nil {
		t.Errorf("%+v, %+v", v.Service("front"), v.Misplaced)
	}
}
