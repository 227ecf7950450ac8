package metrics

import (
	"strconv"

	"github.com/prometheus/client_golang/prometheus"

	"linuxha/client"
	"linuxha/internal/view/status"
)

func (s *scrape) daemon(v Vitals) {
	s.gauge("ha_up", upHelp)(1)
	s.gauge("ha_build_info", "The version of this daemon.", "version")(1, v.Version)
	s.gauge("ha_info", "The names of the cluster and of the node that answers.", "name", "node")(1, s.status.Cluster, s.status.Node)
	s.gauge("ha_clock_offset_seconds", "By how much the leader's clock is ahead of this node's.")(s.local.Apart.Seconds())
	expiry := s.gauge("ha_certificate_expiry_timestamp_seconds", "When the certificate of this node, of the cluster's CA, or /etc/ha/api.crt (api) expires.", "certificate")
	for name, t := range v.Certificates {
		expiry(float64(t.Unix()), name)
	}
	delay := s.gauge("ha_peak_delay_seconds", "The longest delay in the last one to two minutes: of a disk sync, the event loop, a heartbeat.", "of")
	for name, d := range v.Delays {
		delay(d.Seconds(), name)
	}
}

func (s *scrape) cluster() {
	v := s.status
	s.gauge("ha_quorate", "Whether this node has quorum. Without it, its metrics about other nodes may be outdated.")(truth(v.Quorate))
	s.gauge("ha_leader", "Whether this node is the leader.")(truth(v.Quorate && v.Leader == v.Node))
	s.gauge("ha_term", "The Raft term, which grows with each election.")(float64(s.local.Term))
	s.gauge("ha_config_revision", "The revision of the configuration.")(float64(v.Revision))
	s.gauge("ha_maintenance", "Whether the whole cluster is in maintenance.")(truth(s.options.Cluster().Maintenance))
	s.gauge("ha_dead_time_seconds", "The time without heartbeats after which a node is lost.")(s.state.Config.Detection.Resolve().DeadTime.Seconds())
	device := s.gauge("ha_fence_device_up", "Whether a fence device works; absent until it has been queried.", "device")
	for _, d := range v.Devices {
		if d.State != "unknown" {
			device(truth(d.State == "works"), d.ID)
		}
	}
	ticket := s.gauge("ha_ticket_granted", "Whether a ticket is granted to this site and not in standby.", "ticket")
	for _, t := range v.Tickets {
		ticket(truth(t.Granted && !t.Standby), t.ID)
	}
}

func (s *scrape) tiebreaker() {
	var (
		state    = s.gauge("ha_tiebreaker_state", "1 for the state of the tie-breaker: ready, taken, unreachable, invalid, unknown, inactive or unused; absent without one.", "kind", "state")
		up       = s.gauge("ha_tiebreaker_reachable", "Whether the last request of a node to the tie-breaker succeeded; absent if that is unknown.", "node")
		latency  = s.gauge("ha_tiebreaker_latency_seconds", "How long that request took, in whole milliseconds; absent unless it succeeded.", "node")
		degraded = s.gauge("ha_tiebreaker_degraded", "Whether one of the tie-breaker's three disks, or the lookup of its name, fails for this node.")
	)
	t := s.status.Tiebreaker
	if t == nil {
		return
	}
	for _, word := range []client.TiebreakerState{
		client.TiebreakerReady, client.TiebreakerTaken, client.TiebreakerUnreachable, client.TiebreakerInvalid,
		client.TiebreakerUnknown, client.TiebreakerInactive, client.TiebreakerUnused,
	} {
		state(truth(t.State == word), t.Kind, string(word))
	}
	for _, n := range t.Nodes {
		if n.Store != client.StoreUnknown {
			up(truth(n.Store == client.StoreReachable), n.Name)
		}
		if n.Store == client.StoreReachable {
			latency(n.Latency.Seconds(), n.Name)
		}
	}
	degraded(truth(t.Degraded != ""))
}

func (s *scrape) health() {
	var (
		level   = s.gauge("ha_health", "1 for the health of the cluster: ok, degraded or failing.", "level")
		problem = s.gauge("ha_problem", "1 for each problem of 'ha check'; severity is warning or error.", "code", "object", "severity")
		warning = s.gauge("ha_warning", "1 for each warning of 'ha status'.", "code", "object", "level")
	)
	for _, l := range []client.Level{client.LevelOK, client.LevelDegraded, client.LevelFailing} {
		level(truth(s.status.Level == l), string(l))
	}
	for _, p := range s.status.Problems {
		problem(1, p.Code, p.Object, p.Severity)
	}
	for _, w := range s.status.Warnings {
		warning(1, w.Code, w.Object, w.Severity)
	}
}

func (s *scrape) services() {
	var (
		state       = s.gauge("ha_service_state", "1 for the state of a service with its virtual IPs: up, at-risk, down, unknown or stopped.", "name", "state")
		needsAction = s.gauge("ha_service_needs_action", "Whether a service fails some or all of its clients, and the cluster is not recovering it.", "name")
		siteDown    = s.gauge("ha_service_site_down", "1 for each site that is down, while its service serves others.", "name", "site")
	)
	for _, x := range s.status.NamedServices {
		for _, possible := range []client.ClientState{client.StateUp, client.StateAtRisk, client.StateDown, client.StateUnknown, client.StateStopped} {
			state(truth(x.State == possible), x.Name, string(possible))
		}
		needsAction(truth(x.NeedsAction), x.Name)
		for _, site := range x.SitesDown {
			siteDown(1, x.Name, site)
		}
	}
}

func (s *scrape) nodes() {
	var (
		state  = s.gauge("ha_node_state", "1 for the state of a node: online, pending, unclean or offline.", "node", "state")
		mode   = s.gauge("ha_node_mode", "Whether a node is in standby, or in maintenance.", "node", "mode")
		bypass = s.gauge("ha_node_bypassed", "Whether a node is unclean, but no service waits for its fencing.", "node")
		info   = s.gauge("ha_node_info", "The version that a node runs.", "node", "version")
		up     = s.gauge("ha_link_up", "Whether this node and a peer reach each other on a link.", "node", "peer", "link")
		loss   = s.gauge("ha_link_loss_ratio", "The share of heartbeats that a link has lost recently.", "node", "peer", "link")
		places = 0
	)
	for _, n := range s.status.Nodes {
		for _, word := range []string{"online", "pending", "unclean", "offline"} {
			state(truth(n.State == word), n.Name, word)
		}
		mode(truth(n.Standby), n.Name, "standby")
		mode(truth(n.Maintenance), n.Name, "maintenance")
		bypass(truth(n.Bypassed), n.Name)
		info(1, n.Name, n.Version)
		for _, k := range n.Links {
			up(truth(k.Up), s.status.Node, n.Name, strconv.Itoa(k.Link+1))
			loss(k.Loss, s.status.Node, n.Name, strconv.Itoa(k.Link+1))
		}
		if status.Usable(&n) {
			places++
		}
	}
	s.gauge("ha_spare_nodes", "How many nodes that may run services can be lost before none is left.")(float64(max(places-1, 0)))
	all, silent := s.view.Voters()
	voters := s.gauge("ha_voters", "How many voters this node reaches (heard), itself included, and does not reach (silent).", "state")
	voters(float64(len(all)-len(silent)), "heard")
	voters(float64(len(silent)), "silent")
}

func (s *scrape) alerts() {
	waiting := s.gauge("ha_alert_waiting_messages", "How many messages a recipient of an alert has yet to get.", "recipient")
	dropped := s.family(prometheus.CounterValue, "ha_alert_dropped_messages_total", "Messages that a recipient of an alert will never get.", "recipient")
	for _, r := range status.Recipients(s.state, s.status.Time) {
		waiting(float64(r.Waiting), r.ID)
		dropped(float64(r.Dropped), r.ID)
	}
}
