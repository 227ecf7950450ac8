package corosync

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/config"
)

func TestConversion(t *testing.T) {
	const four = "nodelist {\n node { name: a }\n node { name: b }\n node { name: c }\n node { name: d }\n}\n"
	for _, c := range []struct {
		text    string
		deadMS  int
		differs bool
	}{
		{"totem {}", 3000, false},
		{"totem {\n token: 1\n token:20000 # cloud\r\n}", 20000, false},
		{"totem { token: 5000 }\n" + four, 6300, false},
		{"totem { token_coefficient: 0 }\nquorum { expected_votes: 4 }\n" + four, 3000, false},
		{"totem {}\nquorum {\n two_node: 1\n wait_for_all: 1\n auto_tie_breaker: 0\n}", 3000, false},
		{"totem {}\nquorum {\n two_node: 1\n wait_for_all: 0\n}", 3000, true},
		{"totem {}\nquorum { last_man_standing: 1 }", 3000, true},
		{"totem {}\nquorum { device { model: net } }", 3000, true},
		{"totem {}\nnodelist { node { quorum_votes: 2 } }", 3000, true},
		{"totem { cluster_name: other }", 3000, true},
	} {
		s, err := Parse("file", c.text)
		if err != nil {
			t.Fatal(err)
		}
		cfg := &cluster.Config{Name: "web"}
		if remarks := s.Convert(cfg); cfg.Detection.DeadTime != time.Duration(c.deadMS)*time.Millisecond || config.Incomplete(remarks) != c.differs {
			t.Errorf("%q: %v, %v", c.text, cfg.Detection, remarks)
		}
	}
	if advice := Advice("totem { token: 20000 }"); !strings.Contains(advice, `dead_time = "20s"`) {
		t.Error(advice)
	}
}

func TestMistakes(t *testing.T) {
	for _, text := range []string{"", "totem {", "totem {}}", "totem { token: 30s }", "totem { token 30000 }"} {
		if _, err := Parse("file", text); err == nil {
			t.Errorf("%q is accepted", text)
		}
	}
}

// TestQuorumDevice: the advice for a qdevice contains a valid block.
func TestQuorumDevice(t *testing.T) {
	const (
		totem  = "totem {\n cluster_name: db\n}\n"
		device = "quorum {\n provider: corosync_votequorum\n device {\n  model: net\n  net {\n   host: 10.0.5.9\n  }\n }\n}\n"
	)
	nodes := func(n int) string {
		return "nodelist {\n" + strings.Repeat(" node {\n  ring0_addr: 10.0.1.1\n }\n", n) + "}\n"
	}

	advice := Advice(totem + nodes(2) + device)
	block := regexp.MustCompile(`(?s)tiebreaker \{.*\n  \}\n`).FindString(advice)
	cfg, err := config.Parse(config.Source{Name: "advice", Text: []byte(block)})
	if err != nil || cfg.Tiebreaker == nil || cfg.Tiebreaker.Host() != "10.0.5.9" || !strings.Contains(advice, "ha witness add db") || !strings.Contains(advice, "enable --now ha-witness") {
		t.Errorf("%v:\n%s", err, advice)
	}
	if advice := Advice(totem + nodes(4) + device); !strings.Contains(advice, "witness = true") || strings.Contains(advice, "tiebreaker") {
		t.Errorf("four nodes:\n%s", advice)
	}
	if advice := Advice(totem + nodes(2)); strings.Contains(advice, "witness") {
		t.Errorf("without a device:\n%s", advice)
	}
}
