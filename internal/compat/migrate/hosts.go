package migrate

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/driver/link"
)

// compareHosts returns the differences that lie outside the CIB. The views are in the order of nodes.
func compareHosts(state *cluster.State, nodes []string, views []*client.HandoverView) []string {
	var texts []string
	affected := map[string][]string{}
	for i, v := range views {
		for _, text := range append(compareBoot(v), v.Differences...) {
			if affected[text] == nil {
				texts = append(texts, text)
			}
			affected[text] = append(affected[text], nodes[i])
		}
	}
	out := compareLinks(state, nodes, views)
	for _, text := range texts {
		out = append(out, strings.Join(affected[text], ", ")+": "+text)
	}
	return out
}

func compareBoot(v *client.HandoverView) []string {
	switch {
	case v.HAAtBoot && !v.AtBoot:
		return []string{"ha starts at boot and Pacemaker does not, so a crashed host would rejoin by itself; run 'systemctl disable ha'"}
	case v.AtBoot && !v.HAAtBoot:
		return []string{"Pacemaker starts at boot and ha does not; run 'systemctl enable ha', or the migration does"}
	}
	return nil
}

// compareLinks reports each link of Corosync that some node lacks in ha, under any number.
func compareLinks(state *cluster.State, nodes []string, views []*client.HandoverView) (out []string) {
	addresses, lacking := map[string][]string{}, map[string][]string{}
	for i, v := range views {
		for number, address := range v.Links {
			addresses[number] = append(addresses[number], nodes[i]+"="+address)
			if !hasLink(state.Member(nodes[i]), address) {
				lacking[number] = append(lacking[number], nodes[i])
			}
		}
	}
	for _, number := range slices.Sorted(maps.Keys(lacking)) {
		out = append(out, fmt.Sprintf("%s: ha does not use Corosync's link %s; run 'ha link add %s'",
			strings.Join(lacking[number], ", "), number, strings.Join(addresses[number], " ")))
	}
	return out
}

func hasLink(m *cluster.Member, address string) bool {
	return m != nil && slices.ContainsFunc(m.Links, func(text string) bool {
		own, err := link.ParseAddress(text)
		return err == nil && own.Addr().WithZone("").String() == address
	})
}

// advisesAgainstBoot reports whether a text is the advice not to start ha at boot, which the import
// and the plan give without looking at the hosts.
func advisesAgainstBoot(cfg *cluster.Config, text string) bool {
	return slices.ContainsFunc(config.CheckPAF(cfg), func(p config.Problem) bool { return strings.Contains(text, p.Text) })
}
