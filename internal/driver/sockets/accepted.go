package sockets

import (
	"os"
	"strconv"
	"strings"
)

// Accepted returns how many TCP connections this host has accepted, of both families. It is much
// cheaper than Each, for which the kernel walks its whole hash table.
func Accepted() (count uint64, known bool) {
	const passiveOpens = 6                   // the column
	text, _ := os.ReadFile("/proc/net/snmp") // without it the count is unknown
	for line := range strings.Lines(string(text)) {
		if !strings.HasPrefix(line, "Tcp:") {
			continue
		}
		if fields := strings.Fields(line); len(fields) > passiveOpens {
			if count, err := strconv.ParseUint(fields[passiveOpens], 10, 64); err == nil { // the first line has the names
				return count, true
			}
		}
	}
	return 0, false
}
