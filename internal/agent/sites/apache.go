package sites

import (
	"slices"
	"strings"
)

// apacheHosts reads the output of 'httpd -t -D DUMP_VHOSTS'.
func apacheHosts(dump string, nodes []string) Reading {
	r := Reading{hasMainServer: true}
	var hosts []VirtualHost
	var address []string
	for line := range strings.Lines(dump) {
		switch words := strings.Fields(line); {
		case len(hosts) > 0 && len(words) > 1 && words[len(words)-2] == "alias": // [wild] alias NAME
			last := &hosts[len(hosts)-1]
			last.Aliases = append(slices.Clip(last.Aliases), words[len(words)-1])
		case len(words) < 3:
		case words[len(words)-1] == "NameVirtualHost": // *:443 is a NameVirtualHost
			address = words[:1]
		case len(words) > 3 && words[2] == "namevhost": // port 443 namevhost NAME (FILE:LINE)
			hosts = append(hosts, r.virtualHosts(words[len(words)-1], address, words[3:4], nodes)...)
		case strings.Contains(words[0], ":"): // *:443 NAME (FILE:LINE)
			hosts = append(hosts, r.virtualHosts(words[len(words)-1], words[:1], words[1:2], nodes)...)
		}
	}
	r.Hosts = hosts
	return r
}
