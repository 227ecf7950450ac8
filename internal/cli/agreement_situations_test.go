package cli

import (
	"fmt"
	"slices"
	"strings"
	"syscall"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/core/event"
	"linuxha/internal/view/health"
)

func ban(resource, node string) string {
	return fmt.Sprintf("location \"not-%s\" {\n resource = %q\n node = %q\n score = \"-infinity\"\n}", node, resource, node)
}

const primaryNeedsTicket = "ticket \"west\" {\n ticket = \"west\"\n resource = \"db\"\n role = \"promoted\"\n}"

// operate records successful operations on alpha, and does not settle.
func (w *world) operate(operation string, resources ...string) {
	for _, id := range resources {
		w.result(&cluster.Action{Name: id, Instance: id, Node: "alpha", Agent: w.state.Config.FindResource(id).Agent}, operation, cluster.CodeOK)
	}
}

// stopping begins a stop on alpha.
func (w *world) stopping(id string, ordered bool) {
	m := w.state.Member("alpha")
	w.local.Endings = []event.Ending{{Node: m.Name, Counter: m.Incarnation.Counter, After: m.LastCall, Name: id, Action: "stop", Ordered: ordered}}
}

// startElsewhere leaves of the grants of site only that of one member, which passes to beta.
func (w *world) startElsewhere(id string) {
	w.change(func(s *cluster.State) {
		s.Grants = slices.DeleteFunc(slices.Clone(s.Grants), func(g cluster.Grant) bool { return s.Config.FindResource("site").Contains(g.Resource) })
		s.Grants = slices.Insert(s.Grants, 0, cluster.Grant{Resource: id, Instance: id, Role: cluster.GrantStarted, Holders: []cluster.Incarnation{life("beta")}})
	})
}

func stray(w *world) {
	w.report(&health.Host{Node: "gamma", State: w.state, Local: &event.Local{Quorate: true}, Strays: []health.Stray{{Resource: "b", Stop: "systemctl stop b"}}})
}

// fencing records a fencing that has ended after one call.
func (w *world) fencing(node string, action cluster.FencingAction, result cluster.FencingResult) {
	w.change(func(s *cluster.State) {
		f := cluster.Fencing{ID: 1, Target: life(node), Action: action, Result: result, Attempts: 1, Begun: time.Now()}
		if d := s.Config.FenceDevices()[0]; result == cluster.FencingFailed {
			f.Failed = []cluster.FailedDevice{{Device: d.ID, Digest: cluster.FenceDigest(s.Config.ParamsOf(d))}}
		}
		s.Fencings = append(slices.Clip(s.Fencings), f)
	})
}

func crash(w *world, times int) {
	for range times {
		w.monitor("c", cluster.CodeOK, cluster.CodeNotRunning)
		w.operate("stop", "c")
		w.operate("start", "c")
	}
}

func failedPull(w *world) { newImage(w, "no space") }

// newImage changes a container's image. Without a problem, the nodes are still pulling it.
func newImage(w *world, problem string) {
	const first, second = "r.example/shop:1", "r.example/shop:2"
	w.configure("resource \"shop\" {\nagent = \"ha:container\"\nparams = { image = \"" + first + "\" }\n}")
	for _, m := range w.state.Members {
		for _, c := range m.SetImages([]cluster.ImageReport{{Resource: "shop", Image: first, Present: true}, {Resource: "shop", Image: second, Problem: problem}}) {
			w.apply(c)
		}
	}
	w.settle()
	w.text = strings.Replace(w.text, first, second, 1)
	w.add("")
}

func rollingReboot(halted string) func(*world) {
	return func(w *world) {
		w.change(func(s *cluster.State) {
			s.Reboot = &cluster.Reboot{RebootPlan: cluster.RebootPlan{Nodes: []string{"gamma", "beta", "alpha"}}, Node: "gamma", Step: cluster.RebootChecking, Halted: halted}
		})
	}
}

var situations = []situation{
	{name: "all is well", cause: func(*world) {}, grade: healthy, site: "ok here", primary: true},
	{name: "two nodes are well", pair: true, cause: func(*world) {}, grade: healthy, site: "ok here", primary: true},
	{name: "a service is stopped on request", cause: func(w *world) { w.extend(`members = ["a", "b", "c"]`, `meta = { target_role = "stopped" }`) },
		grade: healthy, site: "ok", primary: true},
	{name: "a rolling reboot is under way", cause: rollingReboot(""), grade: warning, problems: "reboot", site: "ok here", primary: true},
	{name: "a rolling reboot has drained the only spare", pair: true, cause: func(w *world) {
		w.attribute("beta", "standby", "true")
		w.settle()
		w.change(func(s *cluster.State) {
			s.Reboot = &cluster.Reboot{RebootPlan: cluster.RebootPlan{Nodes: []string{"beta", "alpha"}}, Node: "beta", Step: cluster.RebootUpdating, Drained: true}
		})
	}, grade: warning, problems: "reboot", site: "ok here", primary: true, unready: true},
	{name: "a rolling reboot has halted", cause: rollingReboot("no hook"), grade: warning, problems: "reboot-halted", alerts: "reboot-halted", site: "ok here", primary: true},
	{name: "a service has one possible node", cause: func(w *world) { w.add(ban("site", "beta") + "\n" + ban("site", "gamma")) },
		grade: healthy, site: "ok here", primary: true, unready: true},

	{name: "a database is well", cause: func(w *world) { w.database("", "beta", "gamma") }, grade: healthy, site: "ok here", primary: true},
	{name: "a node cannot load a gate", cause: func(w *world) {
		w.gatedDatabase("sealing")
		w.setGate("alpha", cluster.GateWanted, "no BPF")
	}, grade: warning, problems: "no-gate", alerts: "no-gate", site: "ok here", primary: true},
	{name: "a revoked server does not stop", cause: func(w *world) {
		w.gatedDatabase("sealing")
		w.setGate("gamma", cluster.GateRevoked, "")
	}, grade: warning, problems: "database-revoked", alerts: "database-revoked", site: "ok here", primary: true, unready: true},
	{name: "a replica does not stream", cause: func(w *world) { w.database("", "beta") },
		grade: warning, problems: "replica-unfit", alerts: "replica-unfit", site: "ok here", primary: true},
	{name: "a slot holds back vacuum", cause: func(w *world) {
		w.database("", "beta", "gamma")
		w.local.Replicas[0].Report.Findings = []replication.Finding{{Kind: replication.SlotFault, Text: "slot feed holds back vacuum", Hint: "drop it"}}
	}, grade: warning, problems: "slot-fault", alerts: "slot-fault", site: "ok here", primary: true},
	{name: "a replica lacks a locale", cause: copyFinds(1, replication.CannotServe),
		grade: warning, problems: "cannot-serve", alerts: "cannot-serve", unready: true, site: "ok here", primary: true},
	{name: "the primary lacks a library", cause: copyFinds(0, replication.CannotServe),
		grade: critical, problems: "cannot-serve", alerts: "cannot-serve", unready: true, site: "ok here", primary: true},
	{name: "replay is stuck", cause: copyFinds(1, replication.ReplayStuck, replication.Lags),
		grade: warning, problems: "cannot-serve", alerts: "cannot-serve", unready: true, site: "ok here", primary: true},
	{name: "a replica lags", cause: copyFinds(1, replication.Lags),
		grade: warning, problems: "replica-lags", alerts: "replica-lags", site: "ok here", primary: true},
	{name: "a former primary sorted differently", cause: copyFinds(1, replication.NeedsReindex),
		grade: critical, problems: "reindex-due", alerts: "reindex-due", site: "ok here", primary: true},
	{name: "a database server would not start again", cause: copyFinds(1, replication.CannotRecover),
		grade: warning, problems: "cannot-recover", alerts: "cannot-recover", unready: true, site: "ok here", primary: true},
	{name: "a database's port is blocked", cause: copyFinds(1, replication.PortBlocked),
		grade: warning, problems: "replication-blocked", alerts: "replication-blocked", unready: true, site: "ok here", primary: true},
	{name: "a primary commits alone", cause: func(w *world) { w.database("") },
		grade: critical, problems: "no-spare replica-unfit unreplicated", alerts: "no-spare replica-unfit unreplicated", site: "ok here", primary: true, unready: true},
	{name: "commits wait", cause: func(w *world) {
		w.database("synchronous_min = 1", "beta", "gamma")
		w.endStreams(time.Minute)
	}, grade: outage, problems: "commits-wait replica-unfit", alerts: "commits-wait replica-unfit", site: "ok here", primary: true, unready: true},
	{name: "a primary's disk hangs", cause: func(w *world) {
		w.database("", "beta", "gamma")
		w.local.Replicas[0].Report.Findings = []replication.Finding{{Kind: replication.DiskHangs, Text: "a test write hangs"}}
	}, grade: outage, problems: "commits-wait database-disk-hangs", alerts: "commits-wait database-disk-hangs", site: "ok here", primary: true, unready: true},
	{name: "a primary refuses the agent", cause: func(w *world) {
		w.database("", "beta", "gamma")
		w.local.Replicas[1].Report.Source, w.local.Replicas[2].Report.Source = "alpha", "alpha"
		w.local.Replicas[0].Report = replication.Report{Role: replication.Starting, Findings: []replication.Finding{{Kind: replication.RefusesAgent, Text: "it refuses the agent"}}}
	}, grade: critical, problems: "agent-refused", alerts: "agent-refused", site: "ok here", primary: true, unready: true},
	{name: "a primary has no connections left", cause: func(w *world) {
		w.database("", "beta", "gamma")
		w.local.Replicas[0].Report.Findings = []replication.Finding{{Kind: replication.NoConnections, Text: "all connections are in use"}}
	}, grade: critical, problems: "connections-used-up", alerts: "connections-used-up", site: "ok here", primary: true},
	{name: "commits wait for a replica that is connected", cause: func(w *world) {
		w.database("synchronous_min = 1", "beta", "gamma")
		w.local.Replicas[0].Report.Stalled = true
	}, grade: outage, problems: "commits-wait", alerts: "commits-wait", site: "ok here", primary: true, unready: true},
	{name: "commits wait during a restart", cause: func(w *world) {
		w.database("synchronous_min = 1", "beta", "gamma")
		w.local.Replicas[0].Report.Stalled = true
		w.state.Restarts = []cluster.Restart{{ID: 1, Resource: "orders"}}
	}, grade: outage, problems: "commits-wait", alerts: "commits-wait", site: "ok here", primary: true, unready: true},
	{name: "a server rejects its access rules", cause: func(w *world) {
		w.database("", "beta", "gamma")
		w.local.Replicas[1].Report.Findings = []replication.Finding{{Kind: replication.NotInForce, Text: "the server rejects a line of hba", Hint: "correct it"}}
	}, grade: warning, problems: "not-in-force", alerts: "not-in-force", site: "ok here", primary: true},
	{name: "a database's archive fails", cause: func(w *world) {
		w.database("", "beta", "gamma")
		w.local.Replicas[0].Report.Findings = []replication.Finding{{Kind: replication.ArchiveFails, Text: "a fault", Hint: "fix it"}}
	}, grade: critical, problems: "archive-fails", alerts: "archive-fails", site: "ok here", primary: true},
	{name: "a database's archive has a gap", cause: func(w *world) {
		w.database("", "beta", "gamma")
		w.local.Replicas[0].Report.Findings = []replication.Finding{{Kind: replication.ArchiveGap, Text: "a fault", Hint: "fix it"}}
	}, grade: critical, problems: "archive-gap", alerts: "archive-gap", site: "ok here", primary: true},
	{name: "a database's disk fills", cause: func(w *world) {
		w.database("", "beta", "gamma")
		w.local.Replicas[0].Report.Findings = []replication.Finding{{Kind: replication.DiskFills, Text: "a fault", Hint: "fix it"}}
	}, grade: warning, problems: "database-disk-fills", alerts: "database-disk-fills", site: "ok here", primary: true},
	{name: "a database needs a restart", cause: func(w *world) {
		w.database("", "beta", "gamma")
		w.local.Replicas[1].Report.RestartDue = []string{"shared_buffers"}
	}, grade: warning, problems: "restart-due", alerts: "restart-due", site: "ok here", primary: true},
	{name: "no copy can be promoted", cause: func(w *world) { w.blockedDatabase() },
		grade: outage, problems: "database-blocked service-down", alerts: "database-blocked service-down", site: "ok here", primary: true, unready: true},

	{name: "a constraint excludes all nodes", cause: func(w *world) {
		w.add("location \"connected\" {\n resource = \"site\"\n score = \"-infinity\"\n rule = \"not_defined attr.pingd\"\n}")
	}, grade: outage, problems: "service-down", alerts: "service-down", site: "failing", primary: true, unready: true},
	{name: "a group member is stopped", cause: func(w *world) { w.extend(`agent = "systemd:b"`, `meta = { target_role = "stopped" }`) },
		grade: warning, problems: "partly-stopped", alerts: "partly-stopped", site: "degraded", primary: true},
	{name: "a plan is stopping a member", cause: func(w *world) { w.stopping("c", true) },
		grade: warning, problems: "service-down", site: "degraded", primary: true, unready: true},
	{name: "a plan is stopping a member, and a spare is in maintenance", cause: func(w *world) {
		w.add(`node "gamma" { maintenance = true }`)
		w.stopping("c", true)
	},
		grade: warning, problems: "node-maintenance service-down", site: "degraded", primary: true, unready: true},
	{name: "a node is stopping a member by itself", cause: func(w *world) { w.stopping("c", false) },
		grade: outage, problems: "service-down", alerts: "service-down", site: "failing", primary: true, unready: true},
	{name: "a monitor has just failed", cause: func(w *world) { w.monitor("b", cluster.CodeOK, 1) },
		grade: outage, problems: "failure service-down", alerts: "service-down", site: "failing", primary: true, unready: true},
	{name: "a failure is recovered", cause: func(w *world) { w.monitor("b", cluster.CodeOK, cluster.CodeNotRunning); w.settle() },
		grade: warning, problems: "failure", site: "degraded here", primary: true},
	{name: "a start fails everywhere", cause: func(w *world) {
		w.failsOn = map[string]bool{"start b alpha": true, "start b beta": true, "start b gamma": true}
		w.monitor("b", cluster.CodeOK, cluster.CodeNotRunning)
		w.settle()
	}, grade: outage, problems: "failure service-down", alerts: "service-down", site: "failing", primary: true, unready: true},
	{name: "a fail count outlives its history", cause: func(w *world) { w.attribute("beta", "fail-count-b#start_0", "INFINITY") },
		grade: warning, problems: "failure", site: "degraded here", primary: true},
	{name: "a service is up between two crashes", cause: func(w *world) { crash(w, 3) },
		grade: critical, problems: "crash-loop failure", alerts: "crash-loop", site: "degraded here", primary: true, unready: true},
	{name: "a health check fails", cause: func(w *world) { w.attribute("alpha", "#check-c", "failed GET / returned 500") },
		grade: outage, problems: "service-down unhealthy", alerts: "service-down unhealthy", site: "failing", primary: true, unready: true},
	{name: "a replica's health check fails", cause: func(w *world) { w.attribute("beta", "#check-pg", "failed pg_isready exited with 2") },
		grade: critical, problems: "unhealthy", alerts: "unhealthy", site: "ok here", primary: true, unready: true},
	{name: "one of two sites fails everywhere", cause: func(w *world) { w.failBlog(false, "alpha", "beta", "gamma") },
		grade: critical, problems: "unhealthy", alerts: "service-down unhealthy", site: "ok here", primary: true, unready: true},
	{name: "a site is overloaded", cause: func(w *world) { w.failBlog(true, "alpha") },
		grade: critical, problems: "overloaded", alerts: "overloaded", site: "ok here", primary: true, unready: true},
	{name: "an instance that has stopped was unhealthy", cause: func(w *world) { w.attribute("beta", "#check-c", "failed GET / returned 500") },
		grade: healthy, site: "ok here", primary: true},
	{name: "validate fails on a spare", cause: func(w *world) {
		w.add("resource \"proxy\" {\n agent = \"systemd:proxy\"\n validate = \"proxy -t\"\n}")
		w.attribute("gamma", "#validate-proxy", "failed proxy exited with 1")
	},
		grade: warning, problems: "validate-failed", alerts: "validate-failed", site: "ok here", primary: true, unready: true},
	{name: "a spare has missed a push", cause: func(w *world) {
		w.add("files \"conf\" {\n paths = [\"/etc/a\"]\n resource = \"a\"\n}")
		w.attribute("alpha", "#files-conf", `{"version": {"number": 1, "nodes": ["alpha", "beta"]}}`)
	},
		grade: warning, problems: "files-missed", alerts: "files-missed", site: "degraded here", primary: true, unready: true},
	{name: "files differ", cause: func(w *world) {
		w.add("files \"conf\" {\n paths = [\"/etc/a\"]\n resource = \"a\"\n}")
		w.attribute("beta", "#private-#files-conf", `{"digest": "2", "difference": {"node": "alpha", "count": 1, "paths": ["/etc/a/b"]}}`)
	},
		grade: warning, problems: "files-differ", alerts: "files-differ", site: "degraded here", primary: true},
	{name: "a back end has failed", cause: func(w *world) {
		w.add("files \"conf\" {\n paths = [\"/etc/a\"]\n resource = \"a\"\n reload = [\"app\"]\n}")
		w.attribute("beta", "#private-#files-conf", `{"failed": ["app"]}`)
	},
		grade: warning, problems: "back-end-failed", alerts: "back-end-failed", unready: true, site: "degraded here", primary: true},
	{name: "a push is not loaded", cause: func(w *world) {
		w.add("files \"conf\" {\n paths = [\"/etc/a\"]\n resource = \"a\"\n}")
		w.attribute("alpha", "#private-#files-conf", `{"stale": ["a"]}`)
	},
		grade: warning, problems: "files-not-loaded", alerts: "files-not-loaded", site: "degraded here", primary: true},
	{name: "a data disk is slow", cause: func(w *world) { w.attribute("alpha", "#check-a", "warning a write to /srv has taken more than 3s") },
		grade: warning, problems: "storage", alerts: "storage", site: "degraded here", primary: true},
	{name: "a spare has lost the gateway", cause: func(w *world) { w.attribute("beta", "#no-gateway-a", "10.0.0.254") },
		grade: critical, problems: "no-gateway", alerts: "no-gateway", site: "ok here", primary: true},
	{name: "a spare has lost its default route", cause: func(w *world) { w.attribute("beta", "#no-gateway-a", cluster.NoRoute) },
		grade: critical, problems: "no-gateway", alerts: "no-gateway", site: "ok here", primary: true},
	{name: "a spare's port is closed", cause: func(w *world) { w.closePort(false) },
		grade: warning, problems: "port-closed", alerts: "port-closed", site: "ok here", primary: true, unready: true},
	{name: "a virtual IP is unreachable", cause: func(w *world) { w.closePort(true) },
		grade: critical, problems: "address-unreachable", alerts: "address-unreachable", site: "ok here", primary: true, unready: true},
	{name: "a claim fails", cause: func(w *world) { w.claim(cluster.ClaimReport{Delivered: true, Failure: "claim exited with 1"}) },
		grade: critical, problems: "claim-failed", alerts: "claim-failed", site: "ok here", primary: true, unready: true},
	{name: "a claim is under way", cause: func(w *world) { w.claim(cluster.ClaimReport{}) },
		grade: warning, problems: "service-down", site: "ok here", primary: true, unready: true},
	{name: "verify fails", cause: func(w *world) { w.claim(cluster.ClaimReport{Delivered: true, Unverified: "verify exited with 1"}) },
		grade: warning, problems: "verify-failed", alerts: "verify-failed", site: "ok here", primary: true, unready: true},
	{name: "a notify command fails", cause: func(w *world) {
		w.claim(cluster.ClaimReport{Delivered: true, Notify: cluster.NotifyFailure{Text: "vrrp_notify exited with 1"}})
	},
		grade: warning, problems: "notify-failed", alerts: "notify-failed", site: "ok here", primary: true, unready: true},
	{name: "a route cannot be added", cause: func(w *world) {
		w.claim(cluster.ClaimReport{Delivered: true, RouteFailure: `cannot add the route "default via 192.0.2.1"`})
	},
		grade: warning, problems: "route-failed", alerts: "route-failed", site: "ok here", primary: true, unready: true},
	{name: "the holder is silent on a link", cause: func(w *world) {
		w.host.SilentHolders = []health.SilentHolder{{Resource: "a", Address: "10.0.1.1", Interface: "eth1"}}
		w.report(w.hostFacts())
	}, grade: critical, problems: "link-silent", alerts: "link-silent", site: "degraded here", primary: true, unready: true},
	{name: "a node cannot balance", cause: func(w *world) { w.balance(cluster.Backend{State: cluster.BackendBroken, Reason: "no nft"}) },
		grade: warning, problems: "balancer-broken", alerts: "balancer-broken", site: "ok here", primary: true},
	{name: "a balancer's nodes do not reach each other", cause: func(w *world) { w.balance(cluster.Backend{State: cluster.BackendServing, Unreached: "gamma"}) },
		grade: warning, problems: "balancer-split", alerts: "balancer-split", site: "ok here", primary: true},
	{name: "no server listens on a balanced port", cause: func(w *world) { w.balance(cluster.Backend{State: cluster.BackendServing, Closed: "80"}) },
		grade: warning, problems: "balancer-port-closed", alerts: "balancer-port-closed", site: "ok here", primary: true},
	{name: "the primary is degraded", cause: func(w *world) { w.monitor("pg", cluster.CodePromoted, cluster.CodeDegradedPromoted) },
		grade: warning, problems: "degraded", alerts: "degraded", site: "ok here", primary: true},
	{name: "no instance may be promoted", cause: func(w *world) {
		for _, m := range w.state.Members {
			w.attribute(m.Name, "master-pg", "-1")
		}
		w.settle()
	}, grade: outage, problems: "not-promoted service-down", alerts: "not-promoted service-down", site: "ok here", unready: true},
	{name: "the only replica is on a node in maintenance", cause: func(w *world) {
		w.add(`node "gamma" { maintenance = true }`)
		w.add(ban("db", "alpha") + "\n" + ban("db", "beta"))
	}, grade: outage, problems: "node-maintenance not-promoted service-down", alerts: "not-promoted service-down", site: "ok here", unready: true},
	{name: "a standby has demoted the primary", cause: func(w *world) {
		w.attribute("alpha", "standby", "on")
		w.operate("demote", "pg")
		w.change(func(s *cluster.State) {
			s.Grants = slices.Clone(s.Grants)
			for i := range s.Grants {
				s.Grants[i].Role = cluster.GrantStarted
			}
		})
	}, grade: warning, problems: "service-down standby", site: "ok here", unready: true},
	{name: "all resources are being probed", cause: func(w *world) { w.apply(cluster.Command{Forget: &cluster.HistoryForget{}}) },
		grade: healthy, site: "ok here", primary: true},
	{name: "a clone has only replicas", cause: func(w *world) {
		w.text = strings.Replace(w.text, "promotable = true", "promotable = true, promoted_max = 0", 1)
		w.add("")
	}, grade: healthy, site: "ok here"},
	{name: "a promotion awaits a ticket", cause: func(w *world) { w.add(primaryNeedsTicket) }, grade: healthy, site: "ok here"},
	{name: "no replica runs while a promotion awaits a ticket", cause: func(w *world) {
		w.add(primaryNeedsTicket + "\n" + ban("db", "alpha") + "\n" + strings.ReplaceAll(ban("db", "beta")+"\n"+ban("db", "gamma"), "not-", "nor-"))
	}, grade: outage, problems: "service-down", alerts: "service-down", site: "ok here"},
	{name: "a service is starting after a move", cause: func(w *world) { w.operate("stop", "c", "b", "a"); w.startElsewhere("a") },
		grade: warning, problems: "service-down", site: "degraded", primary: true, unready: true},
	{name: "a service is stopping for a standby", cause: func(w *world) { w.operate("stop", "c"); w.attribute("alpha", "standby", "on") },
		grade: warning, problems: "service-down standby", site: "degraded", primary: true, unready: true},
	{name: "a service waits for one that is starting", cause: func(w *world) {
		w.add("order \"db-first\" {\n first = \"db\"\n then = \"site\"\n}")
		w.operate("stop", "c", "b", "a")
		w.operate("demote", "pg")
		w.change(func(s *cluster.State) {
			s.Grants = slices.DeleteFunc(slices.Clone(s.Grants), func(g cluster.Grant) bool { return g.Resource != "pg" })
		})
	}, grade: warning, problems: "service-down", site: "degraded", unready: true},
	{name: "a new service awaits its probes", cause: func(w *world) { w.configure(`resource "d" { agent = "systemd:d" }`) },
		grade: warning, problems: "service-down", site: "ok here", primary: true, unready: true},
	{name: "a service is starting after a failure", cause: func(w *world) {
		w.monitor("a", cluster.CodeOK, cluster.CodeNotRunning)
		w.operate("stop", "c", "b", "a")
		w.startElsewhere("a")
	}, grade: outage, problems: "failure service-down", alerts: "service-down", site: "failing", primary: true, unready: true},
	{name: "an unmanaged service has died", cause: func(w *world) {
		w.extend(`members = ["a", "b", "c"]`, `meta = { is_managed = false }`)
		w.monitor("c", cluster.CodeOK, cluster.CodeNotRunning)
	}, grade: critical, problems: "failure resource unmanaged", alerts: "resource", site: "degraded", primary: true, unready: true},
	{name: "a stop has failed", cause: func(w *world) {
		w.result(&cluster.Action{Name: "c", Instance: "c", Node: "alpha", Agent: w.state.Config.FindResource("c").Agent}, "stop", 1)
	}, grade: outage, problems: "blocked failure service-down", alerts: "blocked service-down", site: "failing", primary: true, unready: true},
	{name: "a planned start may wait for a fencing", cause: func(w *world) {
		w.operate("stop", "c", "b", "a")
		w.startElsewhere("a")
		w.silence("gamma", cluster.NodeLost, "no heartbeat")
	}, grade: outage, problems: "node-lost service-down", alerts: "node-down service-down", site: "failing", primary: true, unready: true},
	{name: "a service is unmanaged", cause: func(w *world) { w.extend(`members = ["a", "b", "c"]`, `meta = { is_managed = false }`) },
		grade: warning, problems: "unmanaged", site: "degraded here", primary: true, unready: true},
	{name: "a host was replaced", cause: func(w *world) { w.apply(cluster.Command{Event: cluster.Replacement("gamma")}) },
		grade: warning, problems: "host-replaced", alerts: "host-replaced", site: "ok here", primary: true},
	{name: "the serving host was replaced", cause: func(w *world) { w.apply(cluster.Command{Event: cluster.Replacement("alpha")}) },
		grade: warning, problems: "host-replaced", alerts: "host-replaced", site: "degraded here", primary: true, unready: true},
	{name: "a wrong device was changed", cause: func(w *world) {
		w.apply(cluster.Command{Event: &cluster.Event{Node: "gamma", Resource: "power", Details: map[string]string{cluster.FalseReportDigest: "former settings"}}})
	}, grade: warning, problems: "fence-repair-untested", alerts: "fence-repair-untested", site: "ok here", primary: true},
	{name: "a resource is removed in maintenance", cause: func(w *world) {
		const extra = `resource "extra" { agent = "ocf:heartbeat:Dummy" }`
		w.add(extra)
		w.text = strings.Replace(w.text, extra, "", 1)
		w.extend(`cluster "web" {`, `maintenance_mode = true`)
	}, grade: warning, problems: "maintenance removed-running unmanaged", alerts: "maintenance", site: "degraded here", primary: true, unready: true},
	{name: "the cluster is in maintenance", cause: func(w *world) { w.extend(`cluster "web" {`, `maintenance_mode = true`) },
		grade: warning, problems: "maintenance unmanaged", alerts: "maintenance", site: "degraded here", primary: true, unready: true},

	{name: "a node is in standby", cause: func(w *world) { w.add(`node "gamma" { standby = true }`) },
		grade: warning, problems: "standby", site: "ok here", primary: true},
	{name: "two nodes are in standby by attributes", cause: func(w *world) {
		w.attribute("gamma", "standby", "on")
		w.add(`node "beta" { attributes = { standby = "on" } }`)
	}, grade: warning, problems: "last-node standby", alerts: "last-node", site: "ok here", primary: true, unready: true},
	{name: "all nodes are in standby", pair: true, cause: func(w *world) { w.add("node \"alpha\" { standby = true }\nnode \"beta\" { standby = true }") },
		grade: outage, problems: "no-place service-down standby", alerts: "no-place service-down", site: "failing", unready: true},
	{name: "the spare of two nodes is in maintenance", pair: true, cause: func(w *world) { w.add(`node "beta" { maintenance = true }`) },
		grade: warning, problems: "last-node node-maintenance", alerts: "last-node", site: "ok here", primary: true, unready: true},
	{name: "both nodes are in maintenance", pair: true, cause: func(w *world) { w.add("node \"alpha\" { maintenance = true }\nnode \"beta\" { maintenance = true }") },
		grade: warning, problems: "node-maintenance unmanaged", site: "degraded here", primary: true, unready: true},
	{name: "one of two nodes was shut down", pair: true, cause: func(w *world) { w.silence("beta", cluster.NodeOffline, cluster.HasLeft) },
		grade: warning, problems: "last-node offline", alerts: "last-node", site: "ok here", primary: true, unready: true},
	{name: "one of two nodes was fenced", pair: true, cause: func(w *world) { w.silence("beta", cluster.NodeFenced, "no heartbeat") },
		grade: critical, problems: "last-node node-off", alerts: "last-node node-down", site: "ok here", primary: true, unready: true},
	{name: "a spare is lost and not fenced", cause: func(w *world) { w.silence("gamma", cluster.NodeLost, "no heartbeat") },
		grade: critical, problems: "node-lost", alerts: "node-down", site: "ok here", primary: true, unready: true},
	{name: "the active node has returned after its fencing failed", cause: func(w *world) { w.fencing("alpha", cluster.FenceReboot, cluster.FencingFailed) },
		grade: warning, problems: "last-fencing-failed", alerts: "last-fencing-failed", site: "ok here", primary: true, unready: true},
	{name: "a lost spare had failed to be unfenced", cause: func(w *world) {
		w.silence("gamma", cluster.NodeLost, "no heartbeat")
		w.fencing("gamma", cluster.FenceOn, cluster.FencingFailed)
	}, grade: critical, problems: "node-lost", alerts: "node-down", site: "ok here", primary: true, unready: true},
	{name: "the active node is lost and not fenced", cause: func(w *world) {
		w.add(ban("site", "alpha") + "\n" + ban("site", "beta"))
		w.silence("gamma", cluster.NodeLost, "no heartbeat")
	}, grade: outage, problems: "node-lost service-down", alerts: "node-down service-down", site: "failing", primary: true, unready: true},
	{name: "quorum is lost", cause: (*world).loseQuorum, grade: outage, problems: "no-quorum", site: "unknown", unready: true},

	{name: "fencing is disabled", cause: func(w *world) { w.extend(`cluster "web" {`, `fencing = false`) },
		grade: critical, problems: "fencing-disabled", alerts: "fencing-disabled", site: "ok here", primary: true, unready: true},
	{name: "a link is down", cause: func(w *world) { w.peer("beta").Links[1].Up = false },
		grade: warning, problems: "link-down", alerts: "link-down", site: "ok here", primary: true},
	{name: "a fence device has recovered", cause: func(w *world) { w.monitor("power", cluster.CodeOK, cluster.CodeError); w.settle() },
		grade: warning, problems: "failure", site: "ok here", primary: true},
	{name: "a state disk is stalled", cause: func(w *world) { w.peer("beta").Disk.Writing = time.Minute },
		grade: warning, problems: "disk-stalled", alerts: "disk-stalled", site: "ok here", primary: true, unready: true},
	{name: "a spare's unit is masked", cause: func(w *world) {
		w.report(&health.Host{Node: "gamma", State: w.state, Local: &event.Local{Quorate: true}, CannotStart: []health.Obstacle{{Resource: "b", Why: "b.service is masked"}}})
	}, grade: warning, problems: "cannot-start", alerts: "cannot-start", site: "degraded here", primary: true},
	{name: "a container's new image is being pulled", cause: func(w *world) { newImage(w, "") }, grade: warning, problems: "image-pulling", site: "ok here", primary: true},
	{name: "a container's new image cannot be pulled", cause: failedPull, grade: warning, problems: "update-incomplete", alerts: "update-incomplete", site: "ok here", primary: true},
	{name: "Pacemaker manages the same unit", cause: func(w *world) {
		w.host.Managers.Conflicts = []cluster.AgentProblem{{Resource: "b", Code: client.OtherManagerRuns, Text: "Pacemaker is running", Hint: "stop it"}}
		w.report(w.hostFacts())
	}, grade: critical, problems: "other-manager", alerts: "other-manager", site: "degraded here", primary: true, unready: true},
	{name: "a migration was interrupted", cause: func(w *world) { w.host.Managers.Unfinished = "loading" },
		grade: critical, problems: "migrate-unfinished", site: "degraded here", primary: true, unready: true},
	{name: "a migration was undone", cause: func(w *world) { w.host.Managers.HandedBack = true }, grade: critical, problems: "migrate-undone", site: "ok here", primary: true},
	{name: "a spare runs a second copy", cause: stray, grade: critical, problems: "stray-instance", alerts: "stray-instance", site: "degraded here", primary: true, unready: true},
	{name: "a spare runs a service that is stopped on request", cause: func(w *world) {
		w.extend(`members = ["a", "b", "c"]`, `meta = { target_role = "stopped" }`)
		stray(w)
	}, grade: critical, problems: "stray-instance", alerts: "stray-instance", site: "degraded", primary: true, unready: true},
	{name: "a spare with a second copy was shut down", cause: func(w *world) { stray(w); w.silence("gamma", cluster.NodeOffline, cluster.HasLeft) },
		grade: warning, problems: "offline", site: "ok here", primary: true, unready: true},
	{name: "the API certificate has expired", cause: func(w *world) {
		w.host.Certificate.NotAfter = time.Now().Add(-time.Hour)
		w.report(w.hostFacts())
	}, grade: critical, problems: "api-certificate", alerts: "api-certificate", site: "ok here", primary: true},
	{name: "a health port is in use", cause: func(w *world) {
		w.change(func(s *cluster.State) { s.Config.FindResource("site").HealthPort = 8008 })
		w.host.UnboundPorts = map[uint16]error{8008: syscall.EADDRINUSE}
		w.report(w.hostFacts())
	}, grade: critical, problems: "health-port", alerts: "health-port", site: "degraded here", primary: true, unready: true},
	{name: "the scheduler has hit a bug", cause: func(w *world) {
		w.host.PlanningError = "internal error"
		w.report(w.hostFacts())
	}, grade: critical, problems: "scheduler-failed", alerts: "scheduler-failed", site: "degraded here", primary: true, unready: true},
	{name: "the history has hit a bug", cause: func(w *world) {
		w.change(func(s *cluster.State) {
			s.Chronicle.Skipped = &cluster.SkippedEntry{Time: time.Now(), Error: "internal error"}
		})
	}, grade: warning, problems: "history-incomplete", alerts: "history-incomplete", site: "ok here", primary: true},
	{name: "the disk is repeatedly slow", cause: func(w *world) { w.host.SyncDelay = time.Minute },
		grade: warning, problems: "slow-disk", site: "ok here", primary: true},
}
