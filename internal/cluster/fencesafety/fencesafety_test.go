package fencesafety

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"linuxha/internal/cluster"
)

// config builds devices from "ID AGENT NAME=VALUE ..." (with + for a space), and levels
// from "level TARGET DEVICE,DEVICE"; a target in slashes is a pattern. "ban DEVICE NODE" is a location.
func config(lines ...string) *cluster.Config {
	c := &cluster.Config{}
	for _, line := range lines {
		f := strings.Fields(line)
		if strings.HasSuffix(f[0], "ban") {
			c.Locations = append(c.Locations, cluster.Location{ID: strings.Join(f, "-"), Resource: f[1], Node: f[2], Score: "-INFINITY"})
			continue
		}
		if f[0] == "level" {
			l := cluster.FencingLevel{Target: f[1], Index: 1, Devices: strings.Split(f[2], ",")}
			if strings.HasPrefix(f[1], "/") {
				l.Target, l.Pattern = "", strings.Trim(f[1], "/")
			}
			c.FencingLevels = append(c.FencingLevels, l)
			continue
		}
		var set cluster.AttrSet
		for _, p := range f[2:] {
			name, value, _ := strings.Cut(p, "=")
			set.Pairs = append(set.Pairs, cluster.NVPair{Name: name, Value: strings.ReplaceAll(value, "+", " ")})
		}
		c.Resources = append(c.Resources, cluster.Resource{
			ID: f[0], Kind: cluster.Primitive, Agent: cluster.Agent{Class: "stonith", Type: f[1]}, Params: []cluster.AttrSet{set},
		})
	}
	return c
}

func TestCheck(t *testing.T) {
	const forA, forB = " pcmk_host_list=a", " pcmk_host_list=b"
	members := []cluster.Member{{Name: "a"}, {Name: "b"}}
	for _, test := range []struct {
		name   string
		config []string
		unsafe string
	}{
		{"sbd", []string{"s fence_sbd devices=/dev/sdb" + forA}, "s"},
		{"PDU", []string{"p fence_apc ip=pdu pcmk_host_map=a:1;b:2"}, ""},
		{"one BMC per host", []string{"x fence_ipmilan ip=10.0.0.1" + forA, "y fence_ipmilan ip=10.0.0.2" + forB}, ""},
		{"two protocols for one host", []string{"x fence_ipmilan ip=10.0.0.1" + forA, "y fence_redfish ip=10.0.0.1" + forA}, ""},
		{"short and qualified name", []string{"x fence_ipmilan ip=10.0.0.1 pcmk_host_list=A,a.example.com"}, ""},
		{"plugs", []string{"x fence_ipmilan ip=10.0.0.1 pcmk_host_map=a:1;b:2"}, "x"},
		{"host list", []string{"x fence_redfish ip=10.0.0.1 pcmk_host_list=a,b"}, "x"},
		{"host that joins later", []string{"x fence_ilo4 ip=10.0.0.1 pcmk_host_list=a,c"}, "x"},
		{"no hosts", []string{"x fence_idrac ip=10.0.0.1"}, "x"},
		{"host check overrides the list", []string{"x fence_idrac ip=10.0.0.1 pcmk_host_check=none" + forA}, "x"},
		{"same BMC twice", []string{"x fence_ipmilan ip=bmc" + forA, "y fence_redfish ipaddr=BMC. ipport=443" + forB, "z fence_apc ip=bmc"}, "x y"},
		{"same IPv6 address", []string{"x fence_ipmilan ip=fd00::1" + forA, "y fence_ipmilan ip=[FD00:0::1]" + forB}, "x y"},
		{"virtual BMCs on one address", []string{"x fence_ipmilan ip=kvm ipport=6230" + forA, "y fence_ipmilan ip=kvm ipport=6231" + forB}, ""},
		{"bridged targets", []string{"x fence_ipmilan ip=box target=0x82" + forA, "y fence_ipmilan ip=box target=0x84" + forB}, ""},
		{"Redfish systems", []string{"x fence_redfish ip=box systems-uri=/s/1" + forA, "y fence_redfish ip=box systems_uri=/s/2" + forB}, ""},
		{"plug as address", []string{"x fence_ipmilan port_as_ip=1 pcmk_host_map=a:10.0.0.1;b:10.0.0.2"}, ""},
		{"same plug as address", []string{"x fence_ipmilan port_as_ip=1 pcmk_host_map=a:10.0.0.1;b:10.0.0.1"}, "x"},
		{"fixed plug as address", []string{"x fence_ipmilan port_as_ip=1 plug=10.0.0.1 pcmk_host_map=a:10.0.0.1;b:10.0.0.2"}, "x"},
		{"address as host argument", []string{"x fence_ipmilan pcmk_host_argument=ip pcmk_host_map=a:10.0.0.1;b:10.0.0.2"}, ""},
		{"fixed address wins over the host argument", []string{"x fence_ipmilan ip=10.0.0.1 pcmk_host_argument=ip pcmk_host_map=a:10.0.0.1;b:10.0.0.2"}, "x"},
		{"levels instead of hosts", []string{"x fence_ipmilan ip=10.0.0.1", "y fence_ipmilan ip=10.0.0.2", "level a x", "level b y"}, ""},
		{"node without a level", []string{"x fence_ipmilan ip=10.0.0.1", "level a x"}, ""},
		{"levels of two nodes", []string{"x fence_ipmilan ip=10.0.0.1", "level a x", "level b x"}, "x"},
		{"level of another host", []string{"x fence_ipmilan ip=10.0.0.1" + forA, "level b x"}, "x"},
		{"level for every host", []string{"x fence_ipmilan ip=10.0.0.1" + forA, "level /.*/ x"}, "x"},
		{"DRAC 5", []string{"x fence_drac5 ip=drac pcmk_host_map=a:1;b:2"}, "x"},
		{"blade chassis", []string{"x fence_drac5 ip=cmc drac_version=DRAC+CMC pcmk_host_map=a:1;b:2"}, ""},
		{"cable between two hosts", []string{"x fence_rcd_serial serial_port=/dev/ttyS0 pcmk_host_list=a,b"}, ""},
		{"cable for three hosts", []string{"x fence_rcd_serial serial_port=/dev/ttyS0 pcmk_host_list=a,b,c"}, "x"},
	} {
		found := Check(config(test.config...), members)
		if got := strings.Join(slices.Sorted(maps.Keys(found)), " "); got != test.unsafe {
			t.Errorf("%s: unsafe devices are %q, want %q: %v", test.name, got, test.unsafe, found)
		}
	}
}

func TestAtRisk(t *testing.T) {
	const bmc = "x fence_ipmilan ip=10.0.0.1"
	for _, test := range []struct {
		name   string
		config []string
		risky  bool
	}{
		{"hosts", []string{bmc + " pcmk_host_list=a", "level a x"}, false},
		{"level instead of hosts", []string{bmc, "level a x"}, false},
		{"pattern", []string{bmc + " pcmk_host_list=a", "level /^a/ x"}, true},
		{"pattern for one name", []string{bmc + " pcmk_host_list=a", "level /^a$/ x"}, false},
		{"PDU", []string{"x fence_apc ip=pdu", "level /.*/ x"}, false},
		{"unsafe already", []string{bmc}, false},
	} {
		if risks := AtRisk(config(test.config...), []cluster.Member{{Name: "a"}}); (len(risks) > 0) != test.risky {
			t.Errorf("%s: at risk: %v", test.name, risks)
		}
	}
}

// A device without hosts must be rejected before the second node joins.
func TestNoHostsWithOneMember(t *testing.T) {
	if found := Check(config("x fence_ipmilan ip=10.0.0.1"), []cluster.Member{{Name: "a"}}); !strings.Contains(found["x"].Reason, "has no hosts") {
		t.Errorf("found %v", found)
	}
}

// An agent of the fence-agents library that takes an address and never reads a plug
// controls a single machine.
func TestInstalledAgentsAreKnown(t *testing.T) {
	paths, err := filepath.Glob("/usr/sbin/fence_*")
	if err != nil || !slices.Contains(paths, "/usr/sbin/fence_ipmilan") {
		t.Skip("fence-agents is not installed")
	}
	for _, path := range paths {
		data, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		text, name := string(data), filepath.Base(path)
		single := strings.Contains(text, `"ipaddr"`) && !strings.Contains(text, `"port"`) && !strings.Contains(text, "--plug")
		if known := slices.Contains(bmcAgents, name); single != known && name != "fence_drac5" {
			t.Errorf("%s: controls a single machine: %t, listed: %t", name, single, known)
		}
	}
}

// A cable without a host list is used for every node that has no fencing level.
func TestACableWithoutHosts(t *testing.T) {
	c := config("x fence_rcd_serial serial_port=/dev/ttyS0", "bmc fence_ipmilan ip=10.0.0.1 pcmk_host_list=b", "level a x")
	members := []cluster.Member{{Name: "a"}, {Name: "b"}, {Name: "c"}}
	if found := Check(c, members[:2]); len(found) > 0 || fenced(c, members[:2]) != "a b" {
		t.Errorf("it does not fence both of two hosts: %v", found)
	}
	c.FencingLevels = append(c.FencingLevels, config("level b bmc").FencingLevels...)
	if _, unsafe := Check(c, members)["x"]; !unsafe {
		t.Error("it would be used for the third host")
	}
}

func TestLeavesRunning(t *testing.T) {
	for device, want := range map[string]bool{
		"fence_aws":                             false,
		"fence_aws_vpc_net onfence_poweroff=1":  true,
		"fence_azure_arm network-fencing=on":    true,
		"fence_azure_arm network_fencing=false": true,
		"fence_heuristics_ping":                 true,
		"fence_ipmilan pcmk_reboot_action=off":  false,
		"fence_ipmilan pcmk_reboot_action=diag": true,
		"fence_ipmilan pcmk_off_action=diag":    false,
	} {
		c := config("x " + device)
		if agent, params := c.ParamsOf(&c.Resources[0]); LeavesRunning(agent.Type, params, "reboot") != want {
			t.Errorf("%s: want %t", device, want)
		}
	}
}
