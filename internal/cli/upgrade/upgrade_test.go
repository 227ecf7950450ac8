package upgrade

import (
	"fmt"
	"strings"
	"testing"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
)

func TestCheck(t *testing.T) {
	configure := func(text string) func(*cluster.State, *client.Status) {
		cfg, err := config.Parse(config.Source{Name: "t.hcl", Text: []byte("cluster \"c\" { fencing = false }\n" + text)})
		if err != nil {
			t.Fatal(err)
		}
		return func(s *cluster.State, _ *client.Status) { s.Config = *cfg }
	}
	for want, change := range map[string]func(*cluster.State, *client.Status){ // obstacles/notes
		"/":                    func(*cluster.State, *client.Status) {},
		"too-old/":             func(s *cluster.State, _ *client.Status) { s.Format = cluster.Format + 1 },
		"no-quorum/":           func(_ *cluster.State, s *client.Status) { s.Quorate = false },
		"stopping/":            func(_ *cluster.State, s *client.Status) { s.Stop = &client.Stop{} },
		"node-unclean/":        func(_ *cluster.State, s *client.Status) { s.Nodes[1].State = "unclean" },
		"node-changing/":       func(_ *cluster.State, s *client.Status) { s.Nodes[1].Reachable = false },
		"starting/":            func(_ *cluster.State, s *client.Status) { s.Nodes[1].Starting = []string{"db"} },
		"would-act/":           configure(`resource "db" { agent = "systemd:db" }`),
		"unsafe-fence-device/": configure("fence_device \"sbd\" {\nagent = \"fence_sbd\"\nmeta = { target_role = \"stopped\" }\n}"),
		"/fixed-plug":          configure(device("fence_pve", `plug = "a"`)),
		"/not-power-fencing":   configure(device("fence_aws_vpc_net", "")),
		"needs-stop/":          func(s *cluster.State, _ *client.Status) { useFormat(s, oldestRollingFormat-1) },
		"would-act,needs-stop/": func(s *cluster.State, status *client.Status) {
			configure(`resource "db" { agent = "systemd:db" }`)(s, status)
			useFormat(s, oldestRollingFormat-1)
		},
		"needs-stop,not-power-fencing/": func(s *cluster.State, status *client.Status) {
			configure(device("fence_aws_vpc_net", ""))(s, status)
			useFormat(s, cluster.FormatFacts-1)
		},
		"/node-off,last-node": func(s *cluster.State, _ *client.Status) {
			s.Format = oldestRollingFormat - 1
			s.Members[1].Format, s.Members[1].State = s.Format, cluster.NodeOffline
		},
		"/node-off":      func(s *cluster.State, _ *client.Status) { s.Members[1].State = cluster.NodeOffline },
		"/last-node":     func(s *cluster.State, _ *client.Status) { s.Members[1].Format = cluster.Format },
		"/configuration": configure("fence_device \"power\" {\nagent = \"fence_lab\"\nhosts = [\"nobody\"]\nmeta = { target_role = \"stopped\" }\n}"),
	} {
		state, status := &cluster.State{Format: oldestRollingFormat}, &client.Status{Node: "a", Leader: "a", Quorate: true}
		configure("")(state, status)
		for _, name := range []string{"a", "b"} {
			state.Members = append(state.Members, cluster.Member{Name: name, State: cluster.NodeOnline, Reported: true, Version: "1", Format: oldestRollingFormat})
			status.Nodes = append(status.Nodes, client.Node{Name: name, State: "online", Reachable: true})
		}
		change(state, status)
		if r := Check("2", state, status); codes(r.Obstacles)+"/"+codes(r.Notes) != want {
			t.Errorf("want %s, got %v and %v", want, r.Obstacles, r.Notes)
		}
	}
}

func useFormat(s *cluster.State, format int) {
	s.Format = format
	for i := range s.Members {
		s.Members[i].Format = format
	}
}

func TestTheEncryptionOfAVolumeIsAnnounced(t *testing.T) {
	cfg := config.NewVolume("data", []cluster.NVPair{{Name: "a", Value: "/dev/sdb"}, {Name: "b", Value: "/dev/sdb"}}, 1, nil)
	for format, want := range map[int]string{cluster.FormatVolumes: "volume-encryption", cluster.FormatEncryption: ""} {
		r := &Report{FormatInUse: format}
		if r.noteEncryption((&cluster.State{Format: format}).WithConfig(*cfg)); codes(r.Notes) != want {
			t.Errorf("in format %d: %v", format, r.Notes)
		}
	}
}

func device(agent, params string) string {
	return fmt.Sprintf("fence_device \"d\" {\nagent = %q\nparams = { %s }\nmeta = { target_role = \"stopped\" }\n}", agent, params)
}

func codes(findings []Finding) string {
	var all []string
	for _, f := range findings {
		all = append(all, f.Code)
	}
	return strings.Join(all, ",")
}
