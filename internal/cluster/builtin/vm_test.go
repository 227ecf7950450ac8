package builtin

import (
	"strings"
	"testing"
	"time"

	"linuxha/internal/cluster"
)

func TestParseDomain(t *testing.T) {
	const good = `<domain type="kvm"><name>mail</name><uuid> 0123456789ABCDEF0123456789abcdef </uuid><memory unit="GiB">2</memory><vcpu current="1">4</vcpu></domain>`
	d, err := ParseDomain(good)
	if err != nil || d.Name != "mail" || d.UUID != "01234567-89ab-cdef-0123-456789abcdef" || d.VCPUs != 4 || d.MemoryBytes != 2<<30 {
		t.Fatalf("%+v, %v", d, err)
	}
	for unit, want := range map[string]uint64{"": 2048, "bytes": 2, "k": 2048, "KB": 2000, "M": 2 << 20, "GB": 2e9, "TiB": 2 << 40} {
		if d, err := ParseDomain(strings.Replace(good, "GiB", unit, 1)); err != nil || d.MemoryBytes != want {
			t.Errorf("2 %s: %+v, %v", unit, d, err)
		}
	}
	for _, tt := range []struct{ old, new, want string }{
		{good, "/srv/mail.xml", "write file("},
		{"domain", "network", "not a libvirt domain"},
		{"</domain>", "", "not a libvirt domain"},
		{"kvm", "lxc", "only kvm and qemu"},
		{"mail", "", "no <name>"},
		{"uuid", "title", "no <uuid>"},
		{"ABCDEF", "", "not a UUID"},
		{"GiB", "Gx", "not a memory size"},
		{">2<", ">99999999999<", "not a memory size"},
	} {
		if _, err := ParseDomain(strings.ReplaceAll(good, tt.old, tt.new)); err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s replaced by %q: %v; want %q", tt.old, tt.new, err, tt.want)
		}
	}
}

func TestInvalidVMParameterHasItsDefault(t *testing.T) {
	p := ParseVMParams([]cluster.NVPair{{Name: "shutdown_timeout", Value: "soon"}, {Name: "migration_pause", Value: "1s"}})
	if p.Invalid != "shutdown_timeout" || p.Err == nil || p.ShutdownTimeout != 2*time.Minute || p.MigrationPause != time.Second {
		t.Errorf("%+v", p)
	}
}
