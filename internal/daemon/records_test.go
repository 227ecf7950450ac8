package daemon_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
)

const cibWithRecords = `<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0"><configuration><crm_config/>
<nodes><node id="1" uname="node1"><instance_attributes id="n"><nvpair id="n1" name="master-pg" value="1000"/></instance_attributes></node></nodes>
<resources><clone id="db">
  <meta_attributes id="m"><nvpair id="m1" name="target-role" value="Stopped"/></meta_attributes>
  <primitive id="pg" class="ocf" provider="heartbeat" type="Dummy"/>
</clone></resources>
<constraints><rsc_location id="drbd-fence-by-handler-r0-db" rsc="db">
  <rule id="r" role="Master" score="-INFINITY"><expression id="e" attribute="#uname" operation="ne" value="node1"/></rule>
</rsc_location></constraints></configuration><status/></cib>`

// No command that replaces the configuration brings back a record that an agent has changed.
func TestCommandsKeepAgentRecords(t *testing.T) {
	if _, err := os.Stat("/usr/lib/ocf/resource.d/heartbeat/Dummy"); err != nil {
		t.Skip("resource-agents is not installed")
	}
	n, dir := makeCluster(t, 17842, 1)[0], t.TempDir()
	save := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	running := func() (cfg *cluster.Config, score string) {
		v, err := n.client().Config(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if len(v.Config.Nodes) > 0 {
			score = cluster.Value(v.Config.Nodes[0].Attributes, "master-pg")
		}
		return &v.Config, score
	}
	text, _ := n.command("import", "--name", "test", save("cib.xml", cibWithRecords)).Output() // it exits 1 for lack of a fence device
	imported := save("imported.hcl", string(text))
	n.eventually("apply", "--yes", imported)
	cfg, score := running()
	if score != "1000" || len(cfg.Locations) != 1 {
		t.Fatalf("the import hands over the score %q and the constraints %+v", score, cfg.Locations)
	}
	shown, backup := n.must("config", "show"), n.must("backup", "-")
	if saved := shown + backup; strings.Contains(saved, "master-pg") || strings.Contains(saved, "drbd-fence") {
		t.Errorf("records are saved:\n%s", saved)
	}

	config.SetNode(cfg, "node1", "master-pg", cluster.NVPair{ID: cluster.ByAgent, Value: "-1000"})
	cfg.Locations, cfg.Tags = nil, nil
	if _, err := n.client().Request(t.Context(), client.Request{Commands: []cluster.Command{{Config: &cluster.ConfigChange{Config: *cfg}}}}); err != nil {
		t.Fatal(err)
	}
	for _, args := range [][]string{
		{"apply", "--yes", imported}, {"apply", "--yes", save("shown.hcl", shown)}, {"restore", "--yes", save("backup.json", backup)}, {"config", "rollback", "--yes"},
	} {
		n.must("config", "set", "--yes", "resource.pg.description=changed")
		if out := n.must(args...); !strings.Contains(out, "master-pg = -1000 is kept") || !strings.Contains(out, "applied") {
			t.Errorf("%v prints:\n%s", args, out)
		}
		if cfg, score := running(); score != "-1000" || len(cfg.Locations) > 0 {
			t.Errorf("%v leaves the score %q and the constraints %+v", args, score, cfg.Locations)
		}
	}
	n.must("config", "diff", "--exit-code", imported)
}
