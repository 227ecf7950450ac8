package coverage

import (
	"fmt"
	"testing"

	"linuxha/client"
)

func TestAHighUDPPortIsNotTakenForAQuery(t *testing.T) {
	for listens, want := range map[string]string{
		"0.0.0.0:64738 [::]:64738":            "[64738]",
		"0.0.0.0:53 0.0.0.0:40000 [::]:64738": "[53 64738]",
		"0.0.0.0:51820 127.0.0.1:54":          "[51820]",
		"127.0.0.1:40000":                     "[]",
	} {
		u := Unit{Facts: client.UnitFacts{ListensUDP: sockets(listens)}}
		if got := fmt.Sprint(u.servedUDPPorts()); got != want {
			t.Errorf("%s: %s, want %s", listens, got, want)
		}
	}
}
