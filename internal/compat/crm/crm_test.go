package crm

import (
	"bytes"
	"context"
	"errors"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"linuxha/client"
	"linuxha/internal/api"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/core/event"
	"linuxha/internal/view/status"
)

// host is a daemon on alpha, the leader of alpha, beta and the lost gamma: real states
// and commands, and no other nodes.
type host struct {
	api.Daemon
	root string

	mu    sync.Mutex
	state *cluster.State
	local *event.Local // nil: alpha leads

	uncommitted []cluster.AttributeChange
}

func (h *host) Uncommitted() []cluster.AttributeChange { return h.uncommitted }

func (h *host) State() (*cluster.State, *event.Local) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.local != nil {
		return h.state, h.local
	}
	return h.state, &event.Local{Node: "alpha", Leader: "alpha", Quorate: true}
}
func (h *host) View() *status.View {
	state, local := h.State()
	return status.Of(state, local, time.Now())
}
func (h *host) Changed() <-chan struct{}   { return make(chan struct{}) }
func (h *host) Warnings() []client.Warning { return nil }
func (h *host) CheckAgents(context.Context, map[string][]cluster.AgentUse) map[string]api.NodeAnswer {
	return nil
}

func (h *host) Request(_ context.Context, r event.Request) event.Reply {
	h.mu.Lock()
	defer h.mu.Unlock()
	if r.Fence != nil {
		return event.Reply{Err: &event.Refusal{Kind: cluster.RefusedUnsafe, Text: "there is no device"}}
	}
	next, rejections := h.state.Apply(h.state.Index+1, &cluster.Entry{Time: time.Unix(1_800_000_000, 0), Atomic: true, Commands: r.Commands})
	h.state = next
	for _, x := range rejections {
		if x != nil {
			return event.Reply{Err: &event.Refusal{Kind: x.Kind, Text: x.Text}}
		}
	}
	return event.Reply{Index: next.Index}
}

func newHost(t *testing.T, cfg cluster.Config) *host {
	t.Helper()
	h := &host{root: t.TempDir(), state: &cluster.State{Lineage: cluster.Lineage{ID: strings.Repeat("a", 32)}, Index: 9, Revision: 9, Config: cfg}}
	for i, state := range []cluster.NodeState{cluster.NodeOnline, cluster.NodeOnline, cluster.NodeLost} {
		name := []string{"alpha", "beta", "gamma"}[i]
		h.state.Members = append(h.state.Members, cluster.Member{Name: name, RaftID: uint64(i + 1), State: state, Voter: true, Reported: true,
			Incarnation: cluster.Incarnation{Node: name, Counter: 1, Boot: "b-" + name}})
	}
	socket := client.SocketPath(h.root)
	if err := os.MkdirAll(filepath.Dir(socket), 0o755); err != nil {
		t.Fatal(err)
	}
	l, err := net.Listen("unix", socket)
	if err != nil {
		t.Fatal(err)
	}
	server := &http.Server{Handler: api.NewHandler(h)}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		if err := server.Serve(l); !errors.Is(err, http.ErrServerClosed) {
			t.Error(err)
		}
	}()
	t.Cleanup(func() { server.Close(); <-ended })
	return h
}

// tool runs a command line on the host, with variables of the environment before it,
// and returns what it prints and its exit code.
func (h *host) tool(t *testing.T, line string) (string, int) {
	t.Helper()
	out, errs, code := h.output(line)
	if errs != "" {
		t.Logf("%s: %s", line, errs)
	}
	return out, code
}

// output is like tool, and also returns the standard error.
func (h *host) output(line string) (string, string, int) {
	env := map[string]string{"HA_ROOT": h.root}
	words := strings.Fields(line)
	for {
		name, value, ok := strings.Cut(words[0], "=")
		if !ok {
			break
		}
		env[name], words = value, words[1:]
	}
	for i := range words {
		words[i] = strings.Trim(words[i], "'")
	}
	var out, errs bytes.Buffer
	code := run(&call{name: words[0], args: words[1:], in: strings.NewReader(""), out: &out, err: &errs, getenv: func(name string) string { return env[name] }})
	return out.String(), errs.String(), code
}

// step is a command line, with what it prints and its exit code.
type step struct {
	line, out string
	code      int
}

func (h *host) play(t *testing.T, steps []step) {
	t.Helper()
	for _, s := range steps {
		if out, code := h.tool(t, s.line); out != s.out || code != s.code {
			t.Errorf("%s\n printed %q, code %d\n    want %q, code %d", s.line, out, code, s.out, s.code)
		}
	}
}

func TestNodes(t *testing.T) {
	newHost(t, cluster.Config{Nodes: []cluster.Node{{Name: "beta", ID: "2"}}}).play(t, []step{
		{"crm_node -n", "alpha\n", 0},
		{"crm_node -l", "1356872042 alpha member\n2 beta member\n1145294961 gamma lost\n", 0},
		{"crm_node -l -p", "alpha beta\n", 0},
		{"crm_node -q", "1\n", 0},
		{"crm_node -i", "1356872042\n", 0},
		{"crm_node -N 2", "beta\n", 0},
		{"crm_node -N 3", "", exitNone},
		{"crm_node", "", exitUsage},
	})
}

// Nothing is committed without quorum, so the replicated state alone would show the past.
func TestToolsWithoutQuorum(t *testing.T) {
	agent := cluster.Agent{Class: "ocf", Provider: "test", Type: "x"}
	h := newHost(t, cluster.Config{Resources: []cluster.Resource{{ID: "svc", Kind: cluster.Primitive, Agent: agent}}})
	last := func(operation string) []cluster.ResourceHistory {
		history := cluster.ResourceHistory{ID: "svc", Agent: agent}
		history.Record(cluster.HistoryEntry{Operation: operation, CallID: 1})
		return []cluster.ResourceHistory{history}
	}
	h.mu.Lock()
	h.state.Members[0].History = last("start")
	h.local = &event.Local{Node: "alpha", Contact: time.Minute, Own: last("stop"), Peers: []event.PeerView{{Node: "beta"}}}
	h.mu.Unlock()
	h.play(t, []step{
		{"crm_node -p", "alpha\n", 0},
		{"crmadmin -S beta", "", exitDisconnected},
	})
	for line, wrong := range map[string]string{"crm_mon -1": "Started", "crm_resource -r svc -W": "is running on", "corosync-quorumtool -l": "beta"} {
		if out, _ := h.tool(t, line); strings.Contains(out, wrong) {
			t.Errorf("%s:\n%s", line, out)
		}
	}
	if out, _ := h.tool(t, "crm_mon -1"); !strings.Contains(out, "Online: [ alpha ]") || !strings.Contains(out, "beta: UNCLEAN") {
		t.Errorf("crm_mon -1:\n%s", out)
	}
}

// Attributes that last until the next boot change no configuration.
func TestTransientAttributes(t *testing.T) {
	h := newHost(t, cluster.Config{})
	h.play(t, []step{
		{"crm_attribute -N beta -n a -l reboot -v -5", "", 0},
		{"crm_attribute -N beta -n a -l reboot -G", "scope=status  name=a value=-5\n", 0},
		{"crm_attribute --node beta --name a --lifetime reboot --query --quiet", "-5\n", 0},
		{"crm_attribute -N beta -n a -t status -v value++", "", 0},
		{"crm_attribute -N beta -n a -t status -Gq", "-4\n", 0},
		{"OCF_RESKEY_CRM_meta_on_node=beta crm_attribute -n a -l reboot -G -Q", "-4\n", 0},
		{"crm_attribute -n a -l reboot -G", "", exitNone},
		{"crm_attribute -n a -l reboot -G -d 7 -q", "7\n", 0},
		{"crm_attribute -N nobody -n a -l reboot -G", "", exitNone},
		{"crm_attribute -N beta -P ^a -l reboot -D", "", 0},
		{"crm_attribute -N beta -n a -l reboot -G", "", exitNone},

		// Promotion scores, in the ways in which agents set them.
		{"OCF_RESOURCE_INSTANCE=db crm_attribute -p -v 100", "", 0},
		{"OCF_RESOURCE_INSTANCE=db crm_attribute -N beta -p -v -INFINITY", "", 0},
		{"OCF_RESOURCE_INSTANCE=db crm_attribute -p -G", "scope=status  name=master-db value=100\n", 0},
		{"crm_attribute --promotion=db -N beta -Gq", "-INFINITY\n", 0},
		{"crm_attribute -p db -N beta -Gq", "-INFINITY\n", 0},
		{"crm_attribute -p -v 1", "", exitUsage},
		{"OCF_RESOURCE_INSTANCE=db crm_master -l reboot -v 5", "", 0},
		{"OCF_RESOURCE_INSTANCE=db crm_master -Q -l reboot -G", "5\n", 0},
		{"crm_master -r db -l reboot -D", "", 0},
		{"crm_master -r db -l reboot -G", "", exitNone},
		{"crm_master -v 5", "", exitError},

		{"attrd_updater -n b -U 7", "", 0},
		{"attrd_updater -n b -N beta -v 8 -d 0", "", 0},
		{"attrd_updater -n b -Q", "name=\"b\" host=\"alpha\" value=\"7\"\n", 0},
		{"attrd_updater -n b -Q -A", "name=\"b\" host=\"alpha\" value=\"7\"\nname=\"b\" host=\"beta\" value=\"8\"\n", 0},
		{"attrd_updater -n b -D", "", 0},
		{"attrd_updater -n b --update-delay --delay 0", "", 0},
		{"attrd_updater -n b --update-delay --delay 5", "", exitUsage},
		{"attrd_updater -n b -Q", "", exitNone},
		{"attrd_updater -Q", "", exitUsage},
	})
	if h.state.Revision != 9 {
		t.Errorf("the configuration has revision %d now", h.state.Revision)
	}
}

// What agents only tell each other, and what may still change, the cluster does not see.
func TestHeldAttributes(t *testing.T) {
	h := newHost(t, cluster.Config{})
	h.play(t, []step{
		{"attrd_updater -p -n gtid -U 0-1-2", "", 0},
		{"attrd_updater -p -n gtid -Q", "name=\"gtid\" host=\"alpha\" value=\"0-1-2\"\n", 0},
		{"attrd_updater -n gtid -U 0-1-3", "", 0}, // it stays private
		{"attrd_updater -n gtid -Q", "name=\"gtid\" host=\"alpha\" value=\"0-1-3\"\n", 0},
		{"crm_attribute -n gtid -l reboot -G", "", exitNone},
		{"attrd_updater -n pingd -B 1000 -d 5s", "", 0},
		{"attrd_updater -n pingd -Q", "name=\"pingd\" host=\"alpha\" value=\"1000\"\n", 0},
		{"crm_attribute -n pingd -l reboot -G", "", exitNone},
	})
	if got := h.state.Member("alpha").Attribute(cluster.DampedAttribute + "pingd"); got != "5000 1000" {
		t.Errorf("held back: %q", got)
	}
	h.play(t, []step{
		{"attrd_updater -n pingd -U 2000", "", 0}, // counts at once
		{"crm_attribute -n pingd -l reboot -Gq", "2000\n", 0},
		{"attrd_updater -n gtid -D", "", 0},
	})
	if got := h.state.Member("alpha").Attributes; len(got) != 1 {
		t.Errorf("attributes are left: %v", got)
	}
}

// What tools make permanent is in the configuration, marked as set by hand or by an agent.
func TestPermanentAttributes(t *testing.T) {
	h := newHost(t, cluster.Config{
		Name: "web", Detection: cluster.Detection{Preset: "fast"}, Options: []cluster.AttrSet{{Pairs: []cluster.NVPair{{Name: "fencing-enabled", Value: "false"}}}},
		Nodes:     []cluster.Node{{Name: "beta", Witness: false, Score: "5"}},
		Resources: []cluster.Resource{{ID: "db", Kind: cluster.Primitive, Agent: cluster.Agent{Class: "ocf", Provider: "heartbeat", Type: "Dummy"}, Params: []cluster.AttrSet{{Pairs: []cluster.NVPair{{Name: "state", File: "/etc/secret"}}}}}},
	})
	h.play(t, []step{
		{"crm_attribute -n stonith-enabled -G", "scope=crm_config  name=stonith-enabled value=false\n", 0},
		{"OCF_RESOURCE_INSTANCE=r crm_attribute -t crm_config -s repl -n r_REPL_INFO -v alpha", "", 0},
		{"crm_attribute -t crm_config -s repl -n r_REPL_INFO -G -q", "alpha\n", 0},
		{"crm_attribute -n maintenance-mode -v true", "", 0},
		{"crm_attribute -N alpha -n site -v berlin", "", 0},
		{"crm_attribute -N beta -n site -l forever -v paris", "", 0},
		{"crm_attribute -N beta -n site -G", "scope=nodes  name=site value=paris\n", 0},
		{"crm_attribute -N beta -z -n cpu -v 4", "", 0},
		{"crm_attribute -N beta -z -n cpu -G -q", "4\n", 0},
		{"crm_attribute -N alpha -n site -D", "Deleted nodes attribute: id=nodes-1356872042-instance_attributes-site name=site\n", 0},
		{"crm_attribute -N alpha -n site -D", "", 0},
	})
	cfg := &h.state.Config
	if cfg.Name != "web" || cfg.Detection.Preset != "fast" || cfg.Resources[0].Params[0].Pairs[0].File != "/etc/secret" {
		t.Errorf("something else has changed: %+v", cfg)
	}
	want := []cluster.AttrSet{
		{Pairs: []cluster.NVPair{{Name: "fencing-enabled", Value: "false"}, {ID: cluster.ByHand, Name: "maintenance-mode", Value: "true"}}},
		{ID: "repl", Pairs: []cluster.NVPair{{ID: cluster.ByAgent, Name: "r_REPL_INFO", Value: "alpha"}}},
	}
	if d := cmp.Diff(want, cfg.Options); d != "" {
		t.Errorf("options: %s", d)
	}
	nodes := []cluster.Node{{Name: "beta", Score: "5", Attributes: []cluster.AttrSet{{Pairs: []cluster.NVPair{{ID: cluster.ByHand, Name: "site", Value: "paris"}}}},
		Utilization: []cluster.AttrSet{{Pairs: []cluster.NVPair{{ID: cluster.ByHand, Name: "cpu", Value: "4"}}}}}}
	if d := cmp.Diff(nodes, cfg.Nodes); d != "" {
		t.Errorf("nodes: %s", d)
	}
	// A file that does not speak of them leaves them, and what agents keep is none of its business.
	next := cluster.Config{Name: "web"}
	kept := config.KeepByHand(cfg, &next)
	if cluster.Value(next.Options, "r_REPL_INFO") != "alpha" || cluster.Value(next.Options, "maintenance-mode") != "true" || len(kept) != 2 {
		t.Errorf("after a file was applied there are %+v, and people are told of %v", next.Options, kept)
	}
	if text := string(config.Format(&next)); strings.Contains(text, "REPL_INFO") || !strings.Contains(text, "maintenance_mode = true") {
		t.Errorf("the configuration reads:\n%s", text)
	}
}

// What tools change in the CIB comes to the configuration, and outlives a file that does
// not speak of it; what a CIB does not hold stays.
func TestChangesOfTheCIB(t *testing.T) {
	secret := []cluster.AttrSet{{Pairs: []cluster.NVPair{{Name: "user", Value: "u"}, {Name: "password", File: "/etc/secret"}}}}
	dummy := cluster.Agent{Class: "ocf", Provider: "heartbeat", Type: "Dummy"}
	h := newHost(t, cluster.Config{Name: "web", Resources: []cluster.Resource{
		{ID: "db", Kind: cluster.Primitive, Agent: dummy, Params: secret}, {ID: "ip", Kind: cluster.Primitive, Agent: dummy},
	}})
	h.play(t, []step{
		{"cibadmin -Q --xpath //primitive[@id='ip'] --node-path", "/cib/configuration/resources/primitive[@id='ip']\n", 0},
		{"cibadmin -Q --xpath //nothing", "", exitNone},
		{"cibadmin -Q --xpath //node_state[@uname='gamma']/@crmd --node-path", "/cib/status/node_state[@id='1145294961']\n", 0},
		{"crm_resource -r db -m -p target-role -v Stopped -Q", "", 0},
		{"crm_resource -r db -m -g target-role", "Stopped\n", 0},
		{"crm_resource -r db -g user", "u\n", 0},
		{"crm_resource -B -r db -N alpha -Q", "", 0},
		{"crm_resource -r nothing -g user", "", exitNone},
		{"cibadmin -D --xpath //node_state[@uname='beta']", "", exitUsage},
	})
	h.xml(t, `cibadmin -C -o constraints`, `<rsc_location id="fence-db" rsc="db" node="beta" score="-INFINITY"/>`, 0)
	h.xml(t, `cibadmin -C -o constraints`, `<rsc_location id="fence-db" rsc="db" node="beta" score="5"/>`, exitExists)
	cfg := &h.state.Config
	if d := cmp.Diff(secret, cfg.Resources[0].Params); d != "" {
		t.Errorf("parameters have changed: %s", d)
	}
	next := cluster.Config{Name: "web", Resources: []cluster.Resource{{ID: "db", Kind: cluster.Primitive, Agent: dummy, Params: secret}}}
	var kept []string
	for _, k := range config.KeepByHand(cfg, &next) {
		kept = append(kept, k.Name+" "+k.Value)
	}
	if want := []string{"cli-ban-db-on-alpha db", "fence-db db", "db Stopped"}; !slices.Equal(kept, want) {
		t.Errorf("kept when a file is applied: %q, want %q", kept, want)
	}
	bare := cluster.Config{Name: "web"}
	if kept := config.KeepByHand(cfg, &bare); len(kept) > 0 {
		t.Errorf("kept though the resource is gone: %v", kept)
	}
	h.play(t, []step{
		{"crm_resource -U -r db", "Removing constraint: cli-ban-db-on-alpha\n", 0},
		{"cibadmin --delete --xpath //rsc_location[@id='fence-db']", "", 0},
	})
	if len(cfg.Locations)+len(h.state.Config.Locations)+len(h.state.Config.Tags) != 2 {
		t.Errorf("constraints are left: %+v, %+v", h.state.Config.Locations, h.state.Config.Tags)
	}
}

// xml runs a command with an element.
func (h *host) xml(t *testing.T, line, element string, want int) {
	t.Helper()
	words := append(strings.Fields(line), "-X", element)
	var out, errs bytes.Buffer
	code := run(&call{called: words[0], name: words[0], args: words[1:], out: &out, err: &errs, getenv: func(name string) string { return map[string]string{"HA_ROOT": h.root}[name] }})
	if code != want {
		t.Errorf("%s %s: exit code %d, want %d: %s", line, element, code, want, &errs)
	}
}

// What exporters and fence agents read of the tools of corosync, and scripts of the rest.
func TestOtherTools(t *testing.T) {
	h := newHost(t, cluster.Config{Name: "web", Resources: []cluster.Resource{{ID: "db", Kind: cluster.Primitive, Agent: cluster.Agent{Class: "ocf", Provider: "heartbeat", Type: "Dummy"}}}})
	h.state.Members[0].Links = []string{"10.0.0.1", "[fd00::1]:700"}
	h.play(t, []step{
		{"corosync-cmapctl totem.cluster_name", "totem.cluster_name (str) = web\n", 0},
		{"corosync-cmapctl nodelist.node.1356872042", "nodelist.node.1356872042.name (str) = alpha\nnodelist.node.1356872042.nodeid (u32) = 1356872042\n" +
			"nodelist.node.1356872042.ring0_addr (str) = 10.0.0.1\nnodelist.node.1356872042.ring1_addr (str) = fd00::1\n", 0},
		{"corosync-cmapctl nothing", "", exitError},
		{"corosync-quorumtool -l", "Membership information\n----------------------\n    Nodeid      Votes    Qdevice Name\n" +
			"1356872042          1         NR alpha (local)\n 261162083          1         NR beta\n", 0},
		{"crm_standby -G", "scope=nodes  name=standby value=off\n", 0},
		{"crm_standby -N beta -v on", "", 0},
		{"crm_standby -N beta -Gq", "on\n", 0},
		{"crm_failcount -G -r db", "scope=status  name=fail-count-db value=0\n", 0},
		{"crm_attribute -l reboot -n fail-count-db#monitor_10000 -v INFINITY", "", 0},
		{"crm_failcount -q -r db", "INFINITY\n", 0},
		{"crm_ticket -t site -G granted", "", exitNone},
		{"crm_ticket -t site -g --force", "", 0},
		{"crm_ticket -t site -G granted", "true\n", 0},
		{"crm_ticket -t site -r --force", "", 0},
		{"crm_ticket -w", "site\n", 0},
		{"crm_verify -L", "", 0},
		{"crmadmin -D", "Designated Controller is: alpha\n", 0},
		{"crmadmin -S beta", "Controller on beta in state S_NOT_DC: ok\n", 0},
		{"crmadmin -S gamma", "", exitDisconnected},
		{"crmadmin -q -N", "alpha\nbeta\ngamma\n", 0},
		{"stonith_admin -H beta", "", 0},
	})
	h.xml(t, "crm_verify", `<cib><configuration><resources><primitive id="a"/></resources></configuration></cib>`, exitConfig)
	h.state.Config.Resources[0].Params = []cluster.AttrSet{{Pairs: []cluster.NVPair{{Name: "passwd", Value: "geheim"}, {Name: "token", Value: "geheim"}, {Name: "user", Value: "me"}}}}
	dir := t.TempDir()
	h.play(t, []step{{"crm_report --sos-mode -S -d -p tok.* --dest " + dir, "", 0}})
	report, err := os.ReadFile(filepath.Join(dir, "cib.xml"))
	if err != nil || strings.Contains(string(report), "geheim") || !strings.Contains(string(report), `value="me"`) {
		t.Errorf("the report has %s, %v", report, err)
	}
	h.state.Fencings = []cluster.Fencing{{ID: 1, Target: cluster.Incarnation{Node: "gamma"}, Action: cluster.FenceReboot, Caller: "beta"}}
	if out, _ := h.tool(t, "stonith_admin -H * --output-as xml"); !strings.Contains(out, `<fence_event action="reboot" target="gamma" client="ha" origin="beta" status="pending" extended-status="0" delegate="beta"/>`) {
		t.Errorf("a fencing under way is shown as %s", out)
	}
}

// Agents find out by these how they are to ask for the rest.
func TestRelease(t *testing.T) {
	h := newHost(t, cluster.Config{})
	for _, line := range []string{"pacemakerd -$", "pacemakerd --version", "crm_attribute --version"} {
		if out, code := h.tool(t, line); code != 0 || !strings.HasPrefix(out, "Pacemaker 2.") {
			t.Errorf("%s: %q, code %d", line, out, code)
		}
	}
	h.root = t.TempDir()
	if _, code := h.tool(t, "crm_node -n"); code != exitDisconnected {
		t.Errorf("without a daemon the exit code is %d", code)
	}
}
