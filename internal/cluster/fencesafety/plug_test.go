package fencesafety

import (
	"strings"
	"testing"

	"linuxha/internal/cluster"
)

// fenced returns the nodes for which the first device is used.
func fenced(c *cluster.Config, members []cluster.Member) string {
	if _, unsafe := Check(c, members)[c.Resources[0].ID]; unsafe {
		return "unsafe"
	}
	var nodes []string
	for _, m := range members {
		if can, _ := CanFence(c, members, &c.Resources[0], nil)(m.Name); can {
			nodes = append(nodes, m.Name)
		}
	}
	return strings.Join(nodes, " ")
}

func TestFixedPlug(t *testing.T) {
	const forA = "fence_apc ip=pdu plug=1 pcmk_host_list=a | "
	for _, test := range [][2]string{
		{"fence_pve plug=101", "unsafe"},
		{"fence_pve port=101", "unsafe"},
		{"fence_pve plug=dynamic", "a b c"},
		{"fence_pve plug=B.example.com", "b"},
		{"fence_pve plug=101 pcmk_host_list=b", "b"},
		{"fence_pve plug=101 pcmk_host_list=b,b.example.com", "b"},
		{"fence_pve plug=101 pcmk_host_list=a,b", "unsafe"},
		{"fence_pve plug=101 pcmk_host_list=b pcmk_host_check=none", "unsafe"},
		{"fence_pve plug=102 pcmk_host_map=a:101;b:102", "b"},
		{"fence_pve plug=b pcmk_host_list=a,b", "b"},
		{"fence_pve plug=b pcmk_host_list=a", "unsafe"},
		{"fence_pve plug=101 | level b x", "b"},
		{"fence_pve plug=a | level b x", "unsafe"},
		{"fence_pve plug=101 pcmk_host_list=a | level b x", "unsafe"},
		{"fence_pve plug=101 | level /.*/ x", "unsafe"},
		{"fence_pve plug=101 | ban x c", "c"},
		{"fence_pve plug=101 | y fence_pve plug=102 | ban x c | ban y c", "unsafe"},
		{"fence_pve plug=101 | y fence_pve plug=102 | ban x a | ban y b", "a"},
		{"fence_pve plug=101 pcmk_host_map=b:102", "unsafe"},
		{"fence_pve plug=101 | cli-ban x c", "unsafe"},
		{"fence_pve plug=101 | ban x b | ban x c", "unsafe"},
		{"fence_pve plug=101 pcmk_host_list=a | ban x c", "a"},
		{"fence_pve plug=a | ban x c", "a"},
		{"fence_openstack uuid=1234", "unsafe"},
		{"fence_drac5 drac_version=DRAC+CMC plug=1 pcmk_host_list=a,b", "unsafe"},
		{"fence_own pcmk_host_argument=vm vm=101", "unsafe"},
		{"fence_own pcmk_host_argument=vm port=443", "a b c"},
		{"fence_apc plug=1 pcmk_host_argument=ip pcmk_host_map=a:pdu1;b:pdu2", "a b"},
		{forA + "y fence_apc ip=pdu plug=1 pcmk_host_list=b", "unsafe"},
		{forA + "y fence_apc ip=pdu plug=2 pcmk_host_list=b", "a"},
		{forA + "y fence_apc ip=pdu plug=1 switch=2 pcmk_host_list=b", "a"},
	} {
		c := config(strings.Split("x "+test[0], " | ")...)
		if got := fenced(c, []cluster.Member{{Name: "a"}, {Name: "b"}, {Name: "c"}}); got != test[1] {
			t.Errorf("%s: got %q, want %q", test[0], got, test[1])
		}
	}
}
