package metrics

import (
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/view/redact"
)

// exporter adds the metrics of ha_cluster_exporter 1.4, for the panels and rules that people have.
func (s *scrape) exporter() {
	success := s.gauge("ha_cluster_scrape_success", "Whether the daemon has loaded the cluster's state.", "collector")
	took := s.gauge("ha_cluster_scrape_duration_seconds", "How long collecting took.", "collector")
	for name, collect := range map[string]func(){"pacemaker": s.pacemaker, "corosync": s.corosync} {
		began := time.Now()
		collect()
		success(truth(len(s.state.Members) > 0), name)
		took(time.Since(began).Seconds(), name)
	}
}

func (s *scrape) pacemaker() {
	s.pacemakerNodes()
	s.pacemakerResources()
	s.gauge("ha_cluster_pacemaker_stonith_enabled", "Whether fencing is on.")(truth(s.state.Agreed().Fencing))
	s.gauge("ha_cluster_pacemaker_maintenance_mode_enabled", "Whether the whole cluster is in maintenance.")(truth(s.options.Cluster().Maintenance))
	changed := s.family(prometheus.CounterValue, "ha_cluster_pacemaker_config_last_change", "When the configuration was last changed, as far back as events go.")
	for _, e := range slices.Backward(s.state.Events) {
		if e.ChangesConfig() {
			changed(float64(e.Time.Unix()))
			break
		}
	}
	location := s.gauge("ha_cluster_pacemaker_location_constraints", "The score of a location constraint.", "constraint", "node", "resource", "role")
	for _, l := range s.state.Config.Locations {
		location(score(settings.ScoreOr(l.Score, 0)), l.ID, l.Node, l.Resource, strings.ToLower(l.Role))
	}
	for _, m := range s.status.Moved { // rules look for the name that Pacemaker gives a move
		location(score(settings.Infinity), "cli-prefer-"+m.Resource, m.Node, m.Resource, "started")
	}
}

func (s *scrape) pacemakerNodes() {
	nodes := s.gauge("ha_cluster_pacemaker_nodes", "Whether a node has a status.", "node", "type", "status")
	attributes := s.gauge("ha_cluster_pacemaker_node_attributes", "1 for each attribute of a node.", "node", "name", "value")
	filter := redact.New(s.metadata) // a scrape is read by viewers
	configured := redact.NodeAttributes(filter, &s.state.Config)
	for _, n := range s.status.Nodes {
		m := s.state.Member(n.Name)
		for status, is := range map[string]bool{
			"online": n.State == "online", "pending": n.State == "pending", "unclean": n.State == "unclean", "standby": n.Standby, "standby_onfail": s.view.StandbyByFailure(n.Name),
			"maintenance": n.Maintenance, "shutdown": m.State == cluster.NodeLeaving, "expected_up": !m.Off(), "dc": n.Leader,
		} {
			nodes(truth(is), n.Name, "member", status)
		}
		for _, p := range append(redact.Copy(filter, m.Attributes), configured[n.Name]...) {
			// The exporter leaves out internal attributes, and has fail counts in a metric of their own.
			if !strings.HasPrefix(p.Name, "#") && !strings.HasPrefix(p.Name, "fail-count-") && !strings.HasPrefix(p.Name, "last-failure-") {
				attributes(1, n.Name, p.Name, p.Value)
			}
		}
	}
}

func (s *scrape) pacemakerResources() {
	resources := s.gauge("ha_cluster_pacemaker_resources", "Whether an instance of a resource has a status.", "node", "resource", "role", "managed", "status", "agent", "group", "clone")
	for _, x := range s.view.Primitives {
		instances := x.On
		if len(instances) == 0 {
			instances = []client.Instance{{Role: "stopped"}}
		}
		for _, i := range instances {
			for status, is := range map[string]bool{
				"active": i.Node != "", "failed": i.Failed != "" || x.State == "failed", "blocked": x.State == "blocked", "orphaned": false, "failure_ignored": false,
			} {
				resources(truth(is), i.Node, x.ID, i.Role, strconv.FormatBool(x.Managed), status, strings.Replace(x.Agent, "ocf:", "ocf::", 1), x.Group, x.Clone)
			}
		}
	}
	count := s.gauge("ha_cluster_pacemaker_fail_count", "The fail count of a resource on a node.", "node", "resource")
	threshold := s.gauge("ha_cluster_pacemaker_migration_threshold", "The fail count at which a resource leaves a node.", "node", "resource")
	for _, m := range s.state.Members {
		for _, x := range s.view.Primitives {
			if x.FailCounts[m.Name] > 0 || slices.ContainsFunc(x.On, func(i client.Instance) bool { return i.Node == m.Name }) {
				count(score(x.FailCounts[m.Name]), m.Name, x.ID)
				threshold(float64(x.Options.MigrationThreshold), m.Name, x.ID)
			}
		}
	}
}

func (s *scrape) corosync() {
	s.gauge("ha_cluster_corosync_quorate", "Whether this node has quorum.")(truth(s.status.Quorate))
	voters, silent := s.view.Voters()
	all, heard := len(voters), len(voters)-len(silent)
	votes := s.gauge("ha_cluster_corosync_quorum_votes", "The expected votes, the reachable votes, and the votes needed for quorum.", "type")
	for name, n := range map[string]int{"expected_votes": all, "highest_expected": all, "total_votes": heard, "quorum": cluster.Majority(all)} {
		votes(float64(n), name)
	}
	member := s.gauge("ha_cluster_corosync_member_votes", "The votes of each reachable node.", "node_id", "node", "local")
	ring := s.gauge("ha_cluster_corosync_rings", "Whether a link of this node works to every reachable node.", "ring_id", "node_id", "number", "address")
	var own []string
	faulty := map[int]bool{}
	for _, n := range s.status.Nodes {
		if !n.Reachable {
			continue
		}
		member(truth(n.Voter), s.state.NodeID(n.Name), n.Name, strconv.FormatBool(n.Name == s.status.Node))
		if n.Name == s.status.Node {
			own = n.Addresses
		}
		for _, k := range n.Links {
			if !k.Up {
				faulty[k.Link] = true
			}
		}
	}
	for i, address := range own {
		if host, _, err := net.SplitHostPort(address); err == nil {
			address = host
		}
		ring(truth(!faulty[i]), strconv.FormatUint(s.local.Term, 10), s.state.NodeID(s.status.Node), strconv.Itoa(i), address)
	}
	s.gauge("ha_cluster_corosync_ring_errors", "How many links of this node are faulty.")(float64(len(faulty)))
}
