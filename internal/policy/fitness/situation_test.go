package fitness_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/cluster/volume"
	"linuxha/internal/config"
	"linuxha/internal/policy/fitness"
)

// world is the situation of one case in testdata. testdata/README.md describes the lines that build it.
type world struct {
	*testing.T
	s   *cluster.State
	now time.Time

	// local is what the deciding node knows besides the state.
	local   fitness.Situation
	holders []string
}

// newWorld reads a situation. It also returns the words of the last line, which is the question.
func newWorld(t *testing.T, lines []string) (*world, []string) {
	w := &world{T: t, now: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)}
	w.local.Quorate = true
	for _, line := range lines[:len(lines)-1] {
		subject, fact, isAboutNodes := strings.Cut(line, ": ")
		if !isAboutNodes {
			w.readClusterFact(strings.Fields(line))
			continue
		}
		for node := range strings.FieldsSeq(subject) {
			w.readNodeFact(node, strings.Fields(fact))
		}
	}
	return w, strings.Fields(lines[len(lines)-1])
}

func (w *world) readClusterFact(words []string) {
	switch verb, args := words[0], words[1:]; verb {
	case "nodes":
		w.s = &cluster.State{Lineage: cluster.Lineage{ID: "l"}, Format: cluster.Format}
		for i, name := range args {
			w.s.Members = append(w.s.Members, cluster.Member{
				Name: name, RaftID: uint64(i + 1), State: cluster.NodeOnline, Reported: true,
				Incarnation: cluster.Incarnation{Node: name, Boot: "first", Counter: 1},
			})
		}
	case "config":
		w.configure(args)
	case "later":
		w.local.Episodes = w.local.Episodes.Next(w.s, w.now)
		duration, err := time.ParseDuration(args[0])
		w.must(err)
		w.now = w.now.Add(duration)
	case "no-quorum":
		w.local.Quorate = false
	case "no-commits":
		w.local.Unwritable = true
	case "reprieve":
		w.local.Reprieve = strings.Join(args, " ")
	default:
		w.Fatalf("unknown fact %q", verb)
	}
}

func (w *world) readNodeFact(node string, words []string) {
	switch verb, args := words[0], words[1:]; verb {
	case "is":
		w.s.Member(node).State = cluster.NodeState(args[0])
	case "in":
		w.report(node, args[0], "true")
	case "banned":
		w.s = w.withBan(node, args[0])
	case "runs":
		for _, id := range args {
			w.record(node, id, cluster.HistoryEntry{Operation: "start"})
		}
	case "promoted":
		w.record(node, args[0], cluster.HistoryEntry{Operation: "promote"})
	case "replicates-to":
		w.replicate(node, args)
	case "copy":
		w.setCopy(node, args)
	case "stopped":
		w.record(node, args[0], cluster.HistoryEntry{Operation: "stop"})
	case "crashed":
		w.record(node, args[0], cluster.HistoryEntry{Operation: "monitor", IntervalMS: 10000, RC: 1})
	case "failed-to-start":
		w.record(node, args[0], cluster.HistoryEntry{Operation: "start", RC: 1})
		w.record(node, args[0], cluster.HistoryEntry{Operation: "stop"})
	case "cleaned-up":
		w.commit(cluster.Command{Forget: &cluster.HistoryForget{Node: node, Resource: args[0]}})
	case "fails":
		w.reportChecks(node, args[0], cluster.CheckFailed, args[1:])
	case "awaits":
		w.reportChecks(node, args[0], cluster.CheckStarting, args[1:])
	case "passes":
		w.commit(cluster.SetCheckReports(w.s, w.s.Member(node), nil)...)
	case "invalid":
		w.report(node, "#validate-"+args[0], "failed syntax error")
	case "port-open":
		w.reportProbe(node, `{"boot":"first","own":{"80":5}}`)
	case "port-closed":
		w.reportProbe(node, `{"boot":"first","own":{"80":4}}`)
	case "port-closed-for-long":
		w.reportProbe(node, `{"boot":"first","own":{"80":4},"divert":true}`)
	case "holds":
		w.holders = append(w.holders, node)
	case "reports":
		w.report(node, args[0], strings.Join(args[1:], " "))
	case "rolling-restart":
		w.s = w.withRestart(node, args[0], cluster.RestartStep(args[1]), true)
	case "rolling-reboot":
		w.s.Reboot = &cluster.Reboot{Node: node}
	case "drill":
		w.s.Facts.Drill = &cluster.Drill{Service: args[0], From: node}
	default:
		w.Fatalf("unknown fact %q about %s", verb, node)
	}
}

func (w *world) must(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

func (w *world) configure(files []string) {
	text := []byte("cluster \"c\" { fencing = false }\n")
	for _, name := range files {
		part, err := os.ReadFile(filepath.Join("testdata", "config", name+".hcl"))
		w.must(err)
		text = append(text, part...)
	}
	cfg, err := config.Parse(config.Source{Name: "case.hcl", Text: text})
	w.must(err)
	// The parser refuses ha:volume for as long as that agent is not declared.
	if r := cfg.FindResource("data"); r != nil && r.Agent.Type == cluster.VolumeAgent.Type {
		r.Agent = cluster.VolumeAgent
	}
	w.commit(cluster.Command{Config: &cluster.ConfigChange{Config: *cfg}})
}

func (w *world) commit(commands ...cluster.Command) { w.s = w.with(commands...) }

// with returns the state after some commands.
func (w *world) with(commands ...cluster.Command) *cluster.State {
	next, rejection := w.s.Suppose(w.now, commands...)
	if rejection != nil {
		w.Fatalf("rejected: %+v", rejection)
	}
	return next
}

func attribute(node, name, value string) cluster.Command {
	return cluster.Command{Attribute: &cluster.AttributeChange{Node: node, Name: name, Value: value}}
}

func (w *world) report(node, name, value string) { w.commit(attribute(node, name, value)) }

// record commits the result of an operation that was expected to succeed.
func (w *world) record(node, id string, e cluster.HistoryEntry) {
	m, r := w.s.Member(node), w.s.Config.FindResource(id)
	if r == nil {
		w.Fatalf("there is no resource %s", id)
	}
	// Without the digest of the parameters, every plan would restart the resource.
	var params []cluster.NVPair
	for _, set := range r.Params {
		params = append(params, set.Pairs...)
	}
	slices.SortFunc(params, func(a, b cluster.NVPair) int { return strings.Compare(a.Name, b.Name) })
	e.OpDigest = cluster.ParamsDigest(params, nil)
	e.CallID = m.LastCall + 1
	e.TransitionKey = cluster.TransitionKey(1, 1, cluster.CodeOK, "l")
	w.commit(cluster.Command{History: &cluster.HistoryChange{
		Incarnation: m.Incarnation, Resource: id, Instance: id, Agent: r.Agent, Entry: e, FailCount: e.Failed(),
	}})
}

// replicate makes a node the primary of the database pg, whose commits some replicas confirm.
func (w *world) replicate(primary string, confirming []string) {
	position := replication.Position{Timeline: 1, Offset: 100}
	r := replication.Record{
		System: "1", Epoch: 1, Phase: replication.Serving, Serial: 1, LastTimeline: 1, Floor: position,
		History: replication.History{{Timeline: 1}}, Copies: map[string]replication.Copy{},
	}
	for _, m := range w.s.Members {
		r.Copies[m.Name] = replication.Copy{ID: replication.CopyID(m.RaftID), Flushed: position}
	}
	set := replication.Set{Serial: 1, K: len(confirming)}
	for _, node := range confirming {
		set.Members = append(set.Members, r.Member(node))
	}
	r.Primary, r.Sets = r.Member(primary), []replication.Set{set}
	w.s.Databases = []cluster.Database{{Resource: "pg-server", Record: r}}
}

// setCopy gives a node the next copy of the volume data.
func (w *world) setCopy(node string, flags []string) {
	record := cluster.VolumeRecord(w.s, "data")
	record.Copies[record.Serial] = volume.Copy{Node: node, Current: slices.Contains(flags, "current")}
	record.Serial++
	if slices.Contains(flags, "primary") {
		record.Primary = node
	}
	w.s.Volumes = []volume.Record{record}
}

// check returns the check of a primitive that has a name.
func (w *world) check(id, name string) cluster.Check {
	checks := w.s.Config.ChecksOf(w.s.Config.FindResource(id))
	i := slices.IndexFunc(checks, func(c cluster.Check) bool { return cluster.CheckName(c) == name })
	if i < 0 {
		w.Fatalf("%s has no check %s", id, name)
	}
	return checks[i]
}

// reportChecks gives the named checks a state. The other checks of the primitive pass.
func (w *world) reportChecks(node, id string, state cluster.CheckState, names []string) {
	var report cluster.CheckReport
	for _, name := range names {
		key := cluster.CheckKey(w.check(id, name))
		report.Results = append(report.Results, cluster.CheckResult{Key: key, Name: name, State: state, Reason: name + " returned 500"})
	}
	report.Serves = slices.ContainsFunc(w.s.Config.ChecksOf(w.s.Config.FindResource(id)), func(c cluster.Check) bool {
		return c.HTTP != "" && !slices.Contains(names, cluster.CheckName(c))
	})
	w.commit(cluster.SetCheckReports(w.s, w.s.Member(node), map[string]cluster.CheckReport{id: report})...)
}

// reportProbe has all other nodes report one result for the port behind the virtual IP on a node.
func (w *world) reportProbe(node, result string) {
	for _, prober := range w.s.Members {
		if prober.Name != node {
			w.report(prober.Name, cluster.ProbeReport.Name("ip#10.0.0.9#"+node), result)
		}
	}
}

func (w *world) withBan(node, id string) *cluster.State {
	cfg := config.Editable(&w.s.Config)
	config.SetHold(cfg, cluster.Hold{Kind: cluster.HoldBan, Resource: id, Node: node}, true)
	return w.s.WithConfig(*cfg)
}

// withRestart returns the state in which the restart of a resource has reached a step on a node.
func (w *world) withRestart(node, id string, step cluster.RestartStep, rolling bool) *cluster.State {
	x := cluster.Restart{Resource: id, Node: node, Step: step, Parts: w.s.Agreed().ServiceOf(id).Parts}
	if rolling {
		x.Rolling = w.s.ActiveOn(w.s.Config.FindResource(id))
	}
	next := *w.s
	next.Restarts = append(slices.Clip(next.Restarts), x)
	return &next
}
