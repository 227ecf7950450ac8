package check

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"linuxha/internal/cluster"
)

func TestValidationResults(t *testing.T) {
	const binds = `sh -c 'echo secret: cannot bind 10.0.0.9:80 >&2; exit 1'`
	for c, want := range map[Validation]string{
		{Command: "true", Lacks: "data"}:         "{passed }",
		{Command: binds}:                         "{failed sh exited with 1}",
		{Command: binds, Addresses: "10.0.0.8 "}: "{failed sh exited with 1}",
		{Command: binds, Addresses: "10.0.0.9 "}: "{inconclusive validate needs the virtual IP}",
		{Command: "false", Lacks: "data"}:        "{inconclusive validate may need data",
		{Command: "/no/such/program"}:            "{failed program ",
	} {
		if got, _ := c.run(); !strings.HasPrefix(fmt.Sprint(got), want) {
			t.Errorf("%+v: %v, want %s", c, got, want)
		}
	}
}

func TestRenewSeesARepair(t *testing.T) {
	file, v := filepath.Join(t.TempDir(), "site.conf"), NewValidator(func() {}, slog.New(slog.DiscardHandler))
	v.Keep(map[string]Validation{"web": {Command: "test -e " + file}})
	for _, want := range []cluster.ValidationState{cluster.ValidationFailed, cluster.ValidationPassed} {
		if v.Renew(t.Context(), "web", time.Now()); v.Results()["web"].State != want {
			t.Fatalf("%v, want %s", v.Results(), want)
		}
		if err := os.WriteFile(file, nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if v.Keep(nil); len(v.Results()) > 0 {
		t.Errorf("after its removal: %v", v.Results())
	}
}
