package layout

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"linuxha/internal/agent/postgres/datadir"
	"linuxha/internal/cluster/builtin"
)

func TestFind(t *testing.T) {
	const bin15, bin17 = "usr/lib/postgresql/15/bin/postgres", "usr/pgsql-17/bin/postgres"
	const suse15, pgdgData = "usr/lib/postgresql15/bin/postgres", "var/lib/pgsql/17/data/PG_VERSION"
	const main = "var/lib/postgresql/15/main/PG_VERSION"
	for _, tt := range []struct {
		name   string
		files  []string
		params builtin.PostgresParams
		want   string
	}{
		{"new", []string{bin15, main}, builtin.PostgresParams{}, "/usr/lib/postgresql/15/bin /var/lib/postgresql/15/ha-db"},
		{"adopted", []string{bin15, main}, builtin.PostgresParams{Adopt: "a"}, "/var/lib/postgresql/15/main"},
		{"adopted on another node", []string{bin15}, builtin.PostgresParams{Adopt: "a"}, "/var/lib/postgresql/15/ha-db"},
		{"adopt was removed since", []string{bin15, main, "var/lib/postgresql/15/main.ha/name"}, builtin.PostgresParams{}, "/var/lib/postgresql/15/main"},
		{"two versions", []string{bin15, bin17}, builtin.PostgresParams{}, "set version"},
		{"one is chosen", []string{bin15, bin17}, builtin.PostgresParams{Version: 17}, "/usr/pgsql-17/bin /var/lib/postgresql/17/ha-db"},
		{"one was installed later", []string{bin15, bin17, "var/lib/postgresql/15/ha-db/x"}, builtin.PostgresParams{}, "/usr/lib/postgresql/15/bin /var/lib/postgresql/15/ha-db"},
		{"the data's version was removed", []string{bin17, "var/lib/postgresql/15/ha-db/x"}, builtin.PostgresParams{}, "15 is not installed"},
		{"Red Hat's package", []string{"usr/bin/postgres"}, builtin.PostgresParams{}, "/usr/bin /var/lib/postgresql/16/ha-db"},
		{"Red Hat's has another version", []string{"usr/bin/postgres"}, builtin.PostgresParams{Version: 17}, "17 is not installed"},
		{"a new block on RHEL", []string{bin17, pgdgData}, builtin.PostgresParams{}, "/var/lib/pgsql/17/ha-db"},
		{"older block on RHEL", []string{bin17, pgdgData, "var/lib/postgresql/17/ha-db/x"}, builtin.PostgresParams{}, "/var/lib/postgresql/17/ha-db"},
		{"older block on a new host", []string{bin17, pgdgData}, builtin.PostgresParams{Adopt: "a"}, "/var/lib/postgresql/17/ha-db"},
		{"both homes", []string{bin17, main, "var/lib/pgsql/17/ha-db/x"}, builtin.PostgresParams{}, "/var/lib/pgsql/17/ha-db"},
		{"adopted on RHEL", []string{bin17, pgdgData}, builtin.PostgresParams{Adopt: "a"}, "/var/lib/pgsql/17/data"},
		{"adopted on SUSE", []string{suse15, "var/lib/pgsql/data/PG_VERSION"}, builtin.PostgresParams{Adopt: "a"}, "/usr/lib/postgresql15/bin /var/lib/pgsql/data"},
		{"SUSE's alternative has moved on", []string{suse15, "usr/lib/postgresql16/bin/postgres", "usr/bin/postgres", "var/lib/pgsql/15/ha-db/x"}, builtin.PostgresParams{}, "/usr/lib/postgresql15/bin /var/lib/pgsql/15/ha-db"},
		{"none", nil, builtin.PostgresParams{}, "not installed"},
	} {
		h := Host{Root: t.TempDir(), Native: !strings.HasPrefix(tt.name, "older")}
		for _, file := range tt.files {
			path := filepath.Join(h.Root, file)
			os.MkdirAll(filepath.Dir(path), 0o755)
			text := "db"
			if filepath.Base(file) == "postgres" {
				text = "#!/bin/sh\necho 'postgres (PostgreSQL) 16.4'\n"
			}
			if err := os.WriteFile(path, []byte(text), 0o755); err != nil {
				t.Fatal(err)
			}
		}
		place, err := h.Find(t.Context(), "db", tt.params, datadir.Dir{UID: os.Geteuid(), GID: os.Getegid()})
		got := strings.ReplaceAll(place.Bin+" "+place.Dir.Path, h.Root, "")
		if err != nil {
			got = fmt.Sprint(err)
		}
		if !strings.HasSuffix(got, tt.want) {
			t.Errorf("%s: got %q, want %q", tt.name, got, tt.want)
		}
	}
}
