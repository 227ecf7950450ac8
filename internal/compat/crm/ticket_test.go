package crm

import (
	"strings"
	"testing"

	"linuxha/internal/cluster"
)

// The calls are those of booth.
func TestAttributesOfTickets(t *testing.T) {
	h := newHost(t, cluster.Config{})
	const grant = "crm_ticket -t site -g --force -S owner -v7 -S expires --attr-value=99 -S term -v1"
	h.state.Format = 3
	h.play(t, []step{{grant, "", refusalCode(cluster.RefusedConflict)}, {"crm_ticket -w", "", 0}})
	h.state.Format = 4
	h.play(t, []step{
		{"crm_ticket -g -t any-ticket-name", "", exitNotAllowed},
		{grant, "", 0},
		{"crm_ticket -t site -G owner --quiet", "7\n", 0},
		{"crm_ticket -t site -D expires", "", 0},
		{"crm_ticket -t site -r --force -S owner -v-1", "", 0},
		{"crm_ticket -t site -S term", "", exitUsage},
		{"crm_ticket -t site -S granted -v true", "", exitData},
		{"crm_ticket -t site -g -S a<b -v 1", "", exitData},
		{"crm_ticket -t site -S a -v " + strings.Repeat("x", 2000), "", exitData},
		{"crm_ticket -t site -q", "State XML:\n\n" + `<ticket_state id="site" granted="false" standby="false" last-granted="1800000000" owner="-1" term="1"/>` + "\n", 0},
		{"crm_ticket -t other -S term -v 2", "", 0},
		{"crm_ticket -t other -G granted", "false\n", 0},
		{"crm_ticket -w", "other\nsite\n", 0},
	})
}
