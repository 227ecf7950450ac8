package vm

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"linuxha/internal/cluster"
)

func TestDuplicateVMs(t *testing.T) {
	guest := func(id, name string, uuid int) cluster.AgentUse {
		file := filepath.Join(t.TempDir(), "guest.xml")
		text := fmt.Sprintf("<domain type='kvm'><name>%s</name><uuid>%032d</uuid><memory unit='GiB'>2</memory><vcpu>3</vcpu></domain>", name, uuid)
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return cluster.AgentUse{Resource: id, Agent: cluster.VMAgent, Params: []cluster.NVPair{{Name: "definition", File: file}}}
	}
	mail := guest("mail", "mail", 1)
	if d := definitionOf(mail); d.CPUs != 3 || d.MemoryMiB != 2048 {
		t.Errorf("got %+v", d)
	}
	var got []string
	for _, p := range Duplicates([]cluster.AgentUse{mail, mail, guest("copy", "copy", 1), guest("a", "x", 2), guest("b", "x", 3), guest("c", "c", 4)}) {
		got = append(got, p.Resource+": "+p.Text)
	}
	const uuid = "the UUID 00000000-0000-0000-0000-000000000001"
	if want := []string{
		"mail: the definition of copy also has " + uuid, "copy: the definition of mail also has " + uuid,
		`a: the definition of b also has the name "x"`, `b: the definition of a also has the name "x"`,
	}; !slices.Equal(slices.Compact(got), want) {
		t.Errorf("got %q", got)
	}
}
