package host

import (
	"context"
	"errors"
	"net/netip"
	"regexp"
	"sync"
)

// Corosync 2 prints "RING ID" and "id", and Corosync 3 "LINK ID" and "addr".
var linkStatus = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?m)^(?:LINK|RING) ID (\d+).*\n\s*(?:addr|id)\s*= *(\S*)`)
})

// corosyncLinks returns this host's address on each link. It asks the running Corosync, because
// corosync.conf may have host names or only networks.
func corosyncLinks(ctx context.Context) (map[string]string, error) {
	status, err := Run(ctx, "corosync-cfgtool", "-s")
	if err != nil {
		return nil, err
	}
	return parseLinks(status)
}

func parseLinks(status string) (map[string]string, error) {
	links := map[string]string{}
	for _, match := range linkStatus().FindAllStringSubmatch(status, -1) {
		address, err := netip.ParseAddr(match[2])
		if err != nil {
			return nil, errors.New("'corosync-cfgtool -s' shows no address for link " + match[1])
		}
		links[match[1]] = address.WithZone("").String()
	}
	if len(links) == 0 {
		return nil, errors.New("'corosync-cfgtool -s' shows no link")
	}
	return links, nil
}
