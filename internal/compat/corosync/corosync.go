// Package corosync reads corosync.conf, and converts its failure detection and quorum settings.
package corosync

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/config"
)

// The defaults of Corosync 3.1.
const (
	defaultToken       = 3 * time.Second
	defaultCoefficient = 650 * time.Millisecond
)

// Settings is the content of a corosync.conf.
type Settings struct {
	Name    string
	Token   time.Duration // the effective timeout, which grows with the number of nodes
	Nodes   []Node
	QDevice bool

	file string
	root *statement
}

// Node is an entry of the node list.
type Node struct {
	Name  string
	Links []string
}

// Parse reads the text of a file.
func Parse(file, text string) (*Settings, error) {
	root, err := parseBlocks(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	if len(root.all("totem")) == 0 {
		return nil, fmt.Errorf("%s has no totem block, so it is not a corosync.conf", file)
	}
	s := &Settings{file: file, root: root, Name: root.section("totem").value("cluster_name"), QDevice: len(root.section("quorum").all("device")) > 0}
	for _, entry := range root.section("nodelist").all("node") {
		n := Node{Name: cmp.Or(entry.value("name"), entry.value("ring0_addr"))}
		for i := range 8 {
			if address := entry.value(fmt.Sprintf("ring%d_addr", i)); address != "" {
				n.Links = append(n.Links, address)
			}
		}
		s.Nodes = append(s.Nodes, n)
	}
	token, err := s.milliseconds("token", defaultToken)
	if err != nil {
		return nil, err
	}
	coefficient, err := s.milliseconds("token_coefficient", defaultCoefficient)
	if err != nil {
		return nil, err
	}
	s.Token = cmp.Or(token, defaultToken) + time.Duration(max(len(s.Nodes)-2, 0))*coefficient
	return s, nil
}

func (s *Settings) milliseconds(name string, otherwise time.Duration) (time.Duration, error) {
	text := s.root.section("totem").value(name)
	if text == "" {
		return otherwise, nil
	}
	n, err := strconv.ParseUint(text, 10, 32)
	if err != nil {
		return 0, fmt.Errorf("%s: %s is %q, which is not a number of milliseconds", s.file, name, text)
	}
	return time.Duration(n) * time.Millisecond, nil
}

// Detection tolerates the same silence. A fencing_wait would not: leases and watchdogs go by the dead time.
func (s *Settings) Detection() cluster.Detection {
	return cluster.Detection{Interval: min(s.Token/10, time.Second).Truncate(time.Millisecond), DeadTime: s.Token}
}

// Convert adds the settings to a configuration that was read from a CIB.
func (s *Settings) Convert(cfg *cluster.Config) (remarks []config.Remark) {
	add := func(kind config.RemarkKind, format string, args ...any) {
		remarks = append(remarks, config.Remark{Kind: kind, At: s.file, Text: fmt.Sprintf(format, args...)})
	}
	cfg.Detection = s.Detection()
	add(config.SpelledOut, "the token timeout of %s becomes the dead time; remove detection for a faster failover, unless your hosts can pause", settings.DurationText(s.Token))
	if s.Name != "" && cfg.Name != "" && s.Name != cfg.Name {
		add(config.Differs, "it is for the cluster %q, but the CIB is for %q; check that they belong together", s.Name, cfg.Name)
	}
	if s.QDevice {
		add(config.LeftOut, "a witness must replace the quorum device; 'ha import %s' prints the commands", s.file)
	}
	for _, text := range s.differences() {
		add(config.LeftOut, "%s", text)
	}
	return remarks
}

// differences lists the settings that give a partition quorum, or reset a host, by other rules than ha's.
// The rest of the file tunes Corosync's transport and logs.
func (s *Settings) differences() (texts []string) {
	quorum := s.root.section("quorum")
	twoNode := quorum.value("two_node") == "1"
	for _, each := range quorum.block {
		switch {
		case each.name == "provider", each.name == "device", each.name == "two_node":
		case each.name == "expected_votes" && (len(s.Nodes) == 0 || each.text == strconv.Itoa(len(s.Nodes))):
		case each.name == "votes" && each.text == "1":
		case each.name == "wait_for_all" && twoNode:
			if each.text == "0" {
				texts = append(texts, "wait_for_all: 0 has no counterpart: see docs/concepts/two-node.md for when a node that boots alone starts services")
			}
		case each.text != "0":
			texts = append(texts, fmt.Sprintf("%s: %s has no counterpart: a majority of the voters has quorum (docs/concepts/quorum.md)", each.name, each.text))
		}
	}
	var weighted []string
	for i, entry := range s.root.section("nodelist").all("node") {
		if cmp.Or(entry.value("quorum_votes"), "1") != "1" {
			weighted = append(weighted, s.Nodes[i].Name)
		}
	}
	if weighted != nil {
		texts = append(texts, "quorum_votes of "+strings.Join(weighted, ", ")+" is not converted: a node has one vote, or none with vote = false")
	}
	if resources := s.root.section("resources"); len(resources.block) > 0 && resources.value("watchdog_device") != "off" {
		texts = append(texts, "Corosync's own watchdog (resources) is not converted; set watchdog in the cluster block")
	}
	return texts
}
