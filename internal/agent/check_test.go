package agent

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/internal/cluster"
)

const thingMetadata = `
# It also reads $OCF_RESKEY_undocumented.
cat <<END
<resource-agent name="thing"><version>1.1</version><parameters>
<parameter name="datadir" required="1"><content type="string"/></parameter>
<parameter name="port" required="1"><content type="integer" default="5432"/></parameter>
<parameter name="ssl"><content type="boolean"/></parameter>
<parameter name="mode"><content type="select"><option value="fast"/><option value="safe"/></content></parameter>
</parameters><actions><action name="start"/><action name="stop"/></actions></resource-agent>
END
`

// What an agent's metadata excludes is wrong; where the metadata may say too little, it
// is a remark.
func TestCheckParameters(t *testing.T) {
	f := newFixture(t)
	thing := f.ocf(thingMetadata)
	f.program("sbin/fence_box", `cat <<END
<resource-agent name="fence_box"><parameters>
<parameter name="action" required="1"><content type="string"/></parameter>
<parameter name="ip" required="1" obsoletes="ipaddr"><content type="string"/></parameter>
<parameter name="ipaddr" required="1" deprecated="1"><content type="string"/></parameter>
<parameter name="plug" required="1" obsoletes="port"><content type="string"/></parameter>
<parameter name="port" required="1" deprecated="1"><content type="string"/></parameter>
</parameters><actions><action name="off"/></actions></resource-agent>
END
`)
	f.program("sbin/readme", "")
	box := cluster.Agent{Class: "stonith", Type: "fence_box"}
	silent := cluster.Agent{Class: "ocf", Provider: "test", Type: "silent"}
	f.program("ocf/resource.d/test/silent", "exit 1")
	secret := filepath.Join(f.dir, "secret")
	if err := os.WriteFile(secret, []byte("hunter22\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct {
		name   string
		agent  cluster.Agent
		params string // name=value, or name@file
		want   []string
	}{
		{"good", thing, "datadir=/srv ssl=yes mode=fast port=1", nil},
		{"from a file", thing, "datadir@" + secret, nil},
		{"from a file that is not there", thing, "datadir@/none/of/this/name", []string{"error datadir: open /none/of/this/name"}},
		{"required", thing, "ssl=1", []string{"error : ocf:test:thing needs the parameter datadir"}},
		{"required and empty", thing, "datadir=", []string{"error : ocf:test:thing needs the parameter datadir"}},
		{"a slip", thing, "datadir=/srv datdir=/srv", []string{`error datdir: ocf:test:thing has no parameter "datdir"; did you mean "datadir"?`}},
		{"not in the metadata", thing, "datadir=/srv undocumented=1", []string{`remark undocumented: ocf:test:thing does not list the parameter "undocumented", though`}},
		{"no number", thing, "datadir=/srv port=high", []string{`remark port: parameter port of ocf:test:thing: "high" is not a whole number`}},
		{"nearly a number", thing, "datadir=/srv port=60s", []string{`remark port: parameter port of ocf:test:thing: "60s" is not`}},
		{"neither true nor false", thing, "datadir=/srv ssl=perhaps", []string{`remark ssl: parameter ssl of ocf:test:thing: "perhaps" is neither`}},
		{"none of the choices", thing, "datadir=/srv mode=fats", []string{`remark mode: parameter mode of ocf:test:thing: "fats" is none of fast, safe`}},
		{"no metadata", silent, "x=1", []string{"remark : ocf:test:silent provides no metadata"}},
		{"no agent", cluster.Agent{Class: "ocf", Provider: "test", Type: "thign"}, "", []string{"error : agent ocf:test:thign is not installed"}},
		{"no provider", cluster.Agent{Class: "ocf", Provider: "tset", Type: "thing"}, "", []string{"error : agent ocf:tset:thing is not installed"}},
		{"device", box, "ip=192.0.2.1 pcmk_host_list=a", nil},
		{"device, by its old name", box, "ipaddr=192.0.2.1", nil},
		{"device without address", box, "", []string{"error : stonith:fence_box needs the parameter ip"}},
		{"device, a slip", box, "ip=192.0.2.1 plgu=3", []string{`error plgu: stonith:fence_box has no parameter "plgu"; did you mean "plug"?`}},
		{"no device", cluster.Agent{Class: "stonith", Type: "fence_bxo"}, "", []string{"error : fence agent fence_bxo is not installed"}},
		{"built in", cluster.Agent{Class: "ha", Type: "process"}, "command=/bin/true", nil},
		{"built in, exactly", cluster.Agent{Class: "ha", Type: "process"}, "command=/bin/true stop_signal=HUPP", []string{`error stop_signal: parameter stop_signal: "HUPP" is not a signal`}},
		{"built in, user", cluster.Agent{Class: "ha", Type: "web"}, "content=x user=none-of-this-name", []string{"error user: parameter user: "}},
		{"built in, missing", cluster.Agent{Class: "ha", Type: "web"}, "", []string{"error : exactly one of the parameters directory and content"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			use := cluster.AgentUse{Resource: "r", Agent: tt.agent}
			for _, word := range strings.Fields(tt.params) {
				if name, file, ok := strings.Cut(word, "@"); ok {
					use.Params = append(use.Params, cluster.NVPair{Name: name, File: file})
				} else {
					name, value, _ := strings.Cut(word, "=")
					use.Params = append(use.Params, cluster.NVPair{Name: name, Value: value})
				}
			}
			var got []string
			for _, p := range f.runner.Check(t.Context(), []cluster.AgentUse{use}) {
				kind := "error "
				if p.Remark {
					kind = "remark "
				}
				got = append(got, kind+p.Parameter+": "+p.Text)
			}
			if !slices.EqualFunc(got, tt.want, strings.HasPrefix) {
				t.Errorf("%q, want, each the beginning of one, %q", got, tt.want)
			}
		})
	}

	for agent, want := range map[cluster.Agent]string{
		{Class: "ocf", Provider: "test", Type: "thign"}: "did you mean ocf:test:thing?",
		{Class: "ocf", Provider: "tset", Type: "thing"}: "did you mean ocf:test:thing?",
		{Class: "stonith", Type: "fence_bxo"}:           "did you mean fence_box?",
	} {
		got := f.runner.Check(t.Context(), []cluster.AgentUse{{Resource: "r", Agent: agent}})
		if len(got) != 1 || got[0].Hint != want {
			t.Errorf("%s: %+v, want the hint %q", agent, got, want)
		}
	}
	if got := f.runner.Check(t.Context(), []cluster.AgentUse{{Resource: "r", Agent: thing, Promotable: true, Params: []cluster.NVPair{{Name: "datadir", Value: "/"}}}}); len(got) != 1 ||
		got[0].Text != "ocf:test:thing cannot be promoted" {
		t.Errorf("a promotable clone of what has no action promote: %+v", got)
	}
}

// An action that may take less time than its agent advises is told, with what to write.
func TestCheckTimeouts(t *testing.T) {
	f := newFixture(t)
	slow := f.ocf(`
cat <<END
<resource-agent name="thing"><version>1.1</version><parameters/><actions>
<action name="start" timeout="60s"/><action name="stop" timeout="20"/><action name="monitor" timeout="20s" interval="10s"/>
</actions></resource-agent>
END
`)
	use := cluster.AgentUse{Resource: "r", Agent: slow, Timeouts: map[string]time.Duration{"start": 20 * time.Second, "stop": 20 * time.Second, "monitor": time.Minute}}
	got := f.runner.Check(t.Context(), []cluster.AgentUse{use})
	want := cluster.AgentProblem{Resource: "r", Text: "its timeouts are shorter than ocf:test:thing advises: start 20s instead of 60s",
		Hint: `if it can be slow, write op "start" { timeout = "60s" }`, Remark: true}
	if len(got) != 1 || got[0] != want {
		t.Errorf("%+v, want %+v", got, want)
	}
	use.Timeouts["start"] = time.Minute
	if got := f.runner.Check(t.Context(), []cluster.AgentUse{use}); len(got) != 0 {
		t.Errorf("enough time: %+v", got)
	}
}

// Whoever writes an agent's own default down is not refused, though the metadata of
// some agents (jboss, pingd) contradicts itself.
func TestInstalledAgentsAgreeWithThemselves(t *testing.T) {
	if _, err := os.Stat("/usr/lib/ocf/resource.d/heartbeat/Dummy"); err != nil {
		t.Skip("OCF agents are not installed (Debian package resource-agents)")
	}
	f := newFixture(t)
	f.runner.o.OCFRoot = "/usr/lib/ocf"
	for _, name := range []string{"Dummy", "Filesystem", "IPaddr2", "LVM-activate", "VirtualDomain", "apache", "exportfs", "jboss", "mysql", "nginx", "pgsql", "pingd"} {
		agent := cluster.Agent{Class: "ocf", Provider: "heartbeat", Type: name}
		m, err := f.runner.Metadata(t.Context(), agent)
		if err != nil {
			t.Error(err)
			continue
		}
		use := cluster.AgentUse{Resource: name, Agent: agent}
		for _, p := range m.Parameters {
			if p.Default != "" {
				use.Params = append(use.Params, cluster.NVPair{Name: p.Name, Value: p.Default})
			} else if p.Required {
				use.Params = append(use.Params, cluster.NVPair{Name: p.Name, Value: "1"})
			}
		}
		for _, p := range f.runner.Check(t.Context(), []cluster.AgentUse{use}) {
			if !p.Remark {
				t.Errorf("%s: %+v", agent, p)
			}
		}
	}
}
