package cli

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestBackupChecksum(t *testing.T) {
	const form = `{"ha_backup": %d, "nodes": [{"name": "alpha"}], "config": {"name": "web"}, "checksum": %q}`
	released := fmt.Sprintf(form, 1, fmt.Sprintf("sha256:%x", sha256.Sum256([]byte(`{"name":"web"}`))))
	current := fmt.Sprintf(form, backupFormat, backupChecksum(fmt.Appendf(nil, form, backupFormat, ""), backupFormat))
	for text, whole := range map[string]bool{
		released: true, strings.Replace(released, "web", "wet", 1): false,
		current: true, strings.Replace(current, "web", "wet", 1): false, strings.Replace(current, "alpha", "alpa", 1): false,
	} {
		file := filepath.Join(t.TempDir(), "backup.json")
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := readBackup(file); (err == nil) != whole {
			t.Errorf("%s: %v", text, err)
		}
	}
}
