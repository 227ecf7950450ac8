package config

import (
	"reflect"
	"strings"
	"testing"

	"linuxha/internal/cluster"
)

const fullPostgres = `postgres "db" {
  address       = "10.0.0.100/24"
  read_address  = "10.0.0.101/24"
  nodes         = ["alpha", "beta", "gamma"]
  never_primary = ["gamma"]
  clients       = ["10.0.0.0/24", "fd00::/64"]
  hba           = ["host app app 10.1.0.0/16 scram-sha-256", "host all all 10.2.0.1/32 reject"]
  ident         = ["ops alice app"]
  client_ca     = "/etc/ssl/clients.crt"
  environment   = { AWS_REGION = "a = b" }
  settings = {
    max_connections    = 200
    "auto_explain.x_y" = "a = 'b' $${c}"
  }
  meta = { resource_stickiness = 5 }
}
`

func TestPostgresBlockIsPrintedAsABlock(t *testing.T) {
	for _, text := range []string{"postgres \"db\" {}\n", fullPostgres} {
		cfg := withChecks(t, text)
		objects := Objects(cfg)
		if len(objects) != 1 || objects[0].Kind != "postgres" {
			t.Fatalf("%s\nis printed as\n%s", text, Format(cfg))
		}
		if again := withChecks(t, objects[0].Text); !reflect.DeepEqual(again, cfg) {
			t.Errorf("%+v\nbecomes\n%+v", cfg, again)
		}
	}
}

func TestPostgresBlockSurvivesCommands(t *testing.T) {
	cfg := withChecks(t, fullPostgres)
	for _, r := range append(AddressesOf(cfg, cfg.FindResource("db")), cfg.FindResource("db")) {
		SetMeta(r, TargetRole, ByHand("Stopped"))
	}
	if text := string(Format(cfg)); len(Objects(cfg)) != 1 || !strings.Contains(text, `"stopped"`) {
		t.Errorf("after a stop of the database:\n%s", text)
	}
	// The block cannot express this, and printing it would lose the start.
	SetMeta(cfg.FindResource("db-address"), TargetRole, ByHand(""))
	text := string(Format(cfg))
	if strings.Contains(text, `postgres "db"`) || string(Format(withChecks(t, text))) != text {
		t.Errorf("after a start of its address:\n%s", text)
	}
}

func TestOnlyTheNodesOfADatabaseNeedPostgres(t *testing.T) {
	uses := Uses(withChecks(t, fullPostgres))
	if len(uses) != 3 {
		t.Fatalf("got %d uses, want the server and two addresses", len(uses))
	}
	for _, u := range uses {
		if !u.MayRun("gamma") || u.MayRun("delta") {
			t.Errorf("%s: gamma %v, delta %v", u.At, u.MayRun("gamma"), u.MayRun("delta"))
		}
	}
}

func TestWrongPostgresBlocks(t *testing.T) {
	for lines, want := range map[string]string{
		`adress = "10.0.0.1"`:                             `db.hcl:2:1: Unsupported argument`,
		`address = "10.0.0"`:                              `db.hcl:2:1: postgres db: parameter address`,
		"address = \"10.0.0.1\"\nread_address = \"x\"":    `db.hcl:3:1: postgres db: parameter `,
		`clients = ["10.0.0.0/24 trust"]`:                 `db.hcl:2:1: postgres db: clients: "10.0.0.0/24 trust" is not a single entry`,
		`clients = ["everybody"]`:                         `db.hcl:2:1: postgres db: `,
		`port = "high"`:                                   `db.hcl:2:1: postgres db: parameter port`,
		`nodes = []`:                                      `nodes is empty`,
		`nodes = ["a", "a"]`:                              `nodes has "a" twice`,
		"nodes = [\"a\"]\nnever_primary = [\"b\"]":        `db.hcl:3:1: postgres db: never_primary names "b"`,
		`settings = { work_mem = "1MB\nfsync = off" }`:    `"work_mem" needs a plain name and a value on one line`,
		`settings = { primary_conninfo = "host=x" }`:      `db.hcl:2:1: postgres db: `,
		"}\nresource \"db-server\" {\nagent = \"ha:web\"": `the name is already used at db.hcl:1`,
	} {
		_, err := Parse(Source{Name: "db.hcl", Text: []byte("postgres \"db\" {\n" + lines + "\n}\n")})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s:\ngot %v\nwant %s", lines, err, want)
		}
	}
}

func TestRestoreAdoptsNothing(t *testing.T) {
	const text = "postgres \"db\" {\n  adopt = \"alpha\"\n}\n"
	backup := withChecks(t, text)
	if AwaitData(backup, withChecks(t, text)); string(Format(backup)) != text {
		t.Errorf("in its own cluster:\n%s", Format(backup))
	}
	if AwaitData(backup, &cluster.Config{}); strings.Contains(string(Format(backup)), "adopt") {
		t.Errorf("in a new cluster:\n%s", Format(backup))
	}
	if role := cluster.Value(backup.FindResource("db").Meta, TargetRole); role != "Stopped" {
		t.Errorf("in a new cluster, the database has the target role %q", role)
	}
}
