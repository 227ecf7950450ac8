package keepalived

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/config"
)

// harmlessInHacf are the directives of ha.cf that tune Heartbeat's own logs, processes and messages.
const harmlessInHacf = `debug debugfile logfile logfacility use_logd syslogmsgfmt conn_logd_time coredumps
	keepalive warntime initdead deadping udpport baud hopfudge msgfmt compression compression_threshold traditional_compression
	max_rexmit_delay realtime rtprio memreserve uuidfrom autojoin apiauth`

// heartbeatFiles converts haresources and ha.cf, whichever was given, and the other from beside it.
func (t *takeover) heartbeatFiles(isHacf bool) {
	resources, hacf := t.File, t.File
	var err error
	if isHacf {
		if resources, err = t.Beside("haresources"); err != nil {
			t.remark(config.LeftOut, t.Name, "ha.cf has no resources; they are in haresources, which belongs in the same directory: %v", err)
		}
	} else if hacf, err = t.Beside("ha.cf"); err != nil {
		t.remark(config.SpelledOut, t.Name, "there is no readable ha.cf beside it, so services return to their preferred node, as with auto_failback on")
	}
	if resources.Text != "" {
		t.haresources(resources)
	}
	t.hacf(hacf)
}

func (t *takeover) hacf(f File) {
	for at, words := range lines(f) {
		keyword, value := strings.ToLower(words[0]), strings.ToLower(strings.Join(words[1:], " "))
		on := slices.Contains([]string{"on", "yes", "y", "true", "1"}, value)
		off := slices.Contains([]string{"off", "no", "n", "false", "0"}, value)
		switch {
		case slices.Contains(strings.Fields(harmlessInHacf), keyword):
		case keyword == "auto_failback" && off, keyword == "nice_failback" && on:
			t.config.ResourceDefaults = []cluster.AttrSet{{Pairs: []cluster.NVPair{settings.Stickiness.As("200")}}}
			t.remark(config.SpelledOut, at, "auto_failback off becomes resource_stickiness = 200, which outweighs a service's preference for its node")
		case keyword == "auto_failback" && (on || value == "legacy"), keyword == "nice_failback" && off:
			t.config.ResourceDefaults = nil
			t.remark(config.SpelledOut, at, "auto_failback on needs no setting: a service's preference for its node outweighs the default resource_stickiness")
		case keyword == "deadtime" && heartbeatTime(value) > 0:
			dead := heartbeatTime(value)
			t.config.Detection = cluster.Detection{Interval: min(dead/10, time.Second), DeadTime: dead}
		case slices.Contains([]string{"node", "ucast", "bcast", "mcast", "ucast6", "mcast6", "udp"}, keyword):
			t.remark(config.SpelledOut, f.Name, "nodes and links are not part of the configuration: run 'ha init' and 'ha join' with the same node names, and --link for each network")
		case keyword == "crm" || keyword == "pacemaker":
			if !off {
				t.remark(config.LeftOut, at, "Pacemaker manages the resources; import the output of 'cibadmin --query' instead")
			}
		case keyword == "stonith" || keyword == "stonith_host":
			t.remark(config.LeftOut, at, "%s is not converted; add a resource with the device's fence agent", keyword)
		case keyword == "watchdog":
			t.remark(config.LeftOut, at, "watchdog is not converted; watchdog fencing is set in the cluster block, and needs three voters, or two nodes with a tie-breaker")
		case keyword == "ping" || keyword == "ping_group":
			t.remark(config.LeftOut, at, "%s is not converted; a virtual IP probes the default gateway, or the host in its parameter gateway", keyword)
		default:
			t.remark(config.LeftOut, at, "%q is not converted: it is unknown, has an invalid value, or has no counterpart", words[0])
		}
	}
}

// heartbeatTime reads seconds, or milliseconds with "ms". It returns 0 for anything else.
func heartbeatTime(text string) time.Duration {
	if _, err := strconv.ParseFloat(text, 64); err == nil {
		text += "s"
	}
	d, _ := time.ParseDuration(text)
	return d
}
