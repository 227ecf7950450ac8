package install

import (
	"debug/elf"
	"path/filepath"
	"testing"

	"linuxha/internal/testbed/tier"
)

func TestPackageForARM64(t *testing.T) {
	tier.Release(t)
	dir := t.TempDir()
	run(t, "env", "CGO_ENABLED=0", "go", "build", "-o", dir+"/host", "linuxha/cmd/ha")
	run(t, "env", "CGO_ENABLED=0", "GOARCH=arm64", "go", "build", "-o", dir+"/ha", "linuxha/cmd/ha")
	run(t, "env", "HOST_PROGRAM="+dir+"/host", "../../../packaging/build", dir+"/ha", dir, "deb")
	made, _ := filepath.Glob(dir + "/*_arm64.deb")
	if len(made) != 1 {
		t.Fatalf("packages for arm64: %v", made)
	}
	run(t, "dpkg-deb", "-x", made[0], dir+"/root")
	program, err := elf.Open(dir + "/root/usr/sbin/ha")
	if err != nil {
		t.Fatal(err)
	}
	defer program.Close()
	if program.Machine != elf.EM_AARCH64 {
		t.Errorf("the program is for %s", program.Machine)
	}
}
