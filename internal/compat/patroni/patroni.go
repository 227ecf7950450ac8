// Package patroni converts Patroni's configuration into a postgres block. Each key is converted,
// known to be harmless, or reported. Neither the block nor a message contains a password.
package patroni

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strconv"
	"strings"

	"linuxha/internal/compat/oldcalls"
	"linuxha/internal/config"
)

// Input is what to convert.
type Input struct {
	File
	Dynamic *File  // replaces bootstrap.dcs
	Peers   []File // the patroni.yml of the other hosts
	Primary string // the node to adopt
	Root    fs.FS  // this host's files, for the scripts that settings name; may be nil
}

// The block is refused until these are replaced. A guess could adopt stale or empty data.
const (
	unknownPrimary = "PRIMARY"
	unknownData    = "DATA_DIR"
)

// Convert returns the text of the block, and remarks that end with the steps of the migration.
func Convert(in Input) (string, []config.Remark, error) {
	calls := oldcalls.NewFinder(oldPatroni, in.Root)
	h, err := read(in.File, in.Dynamic, calls)
	if err != nil {
		return "", nil, err
	}
	hosts := []*host{h}
	for _, f := range in.Peers {
		peer, err := read(f, in.Dynamic, calls)
		if err != nil {
			return "", nil, err
		}
		if peer.node == "" || h.node == "" || slices.ContainsFunc(hosts, func(o *host) bool { return o.node == peer.node }) {
			return "", nil, errors.New("each patroni.yml needs a node name of its own; use --node NODE and --peer NODE=FILE")
		}
		h.compare(peer)
		hosts = append(hosts, peer)
	}
	if err := h.place(hosts, in.Primary); err != nil {
		return "", nil, err
	}
	text := h.block.text()
	if _, err := config.Parse(config.Source{Name: in.Name, Text: []byte(text)}); err != nil {
		for _, e := range config.Errors(err) {
			h.remark(config.ToMend, fmt.Sprintf("line %d", e.Line), "%s", e.Summary)
		}
	}
	return text, append(h.remarks, h.steps()...), nil
}

// compare takes over another host's remarks, and reports the values that it does not share.
func (h *host) compare(peer *host) {
	for _, r := range peer.remarks {
		own := config.Remark{Kind: r.Kind, At: strings.Replace(r.At, peer.file+": bootstrap.", h.file+": bootstrap.", 1), Text: r.Text}
		if r.Kind != config.SpelledOut && !slices.Contains(h.remarks, own) {
			h.remark(r.Kind, r.At, "%s", r.Text)
		}
	}
	if peer.scope != h.scope {
		h.remark(config.Differs, peer.file, "it has another scope than %s; check that both are of the same database", h.file)
	}
	theirs := peer.block.attributes()
	for i, own := range h.block.attributes() {
		if own.name != "settings" && fmt.Sprintf("%q", own.value) != fmt.Sprintf("%q", theirs[i].value) {
			h.remark(config.Differs, peer.file, "it has another value for %s; all nodes get that of %s", own.name, h.file)
		}
	}
	h.compareSettings(peer)
}

// compareSettings includes those that the block omits.
func (h *host) compareSettings(peer *host) {
	all := maps.Clone(h.parameters)
	maps.Copy(all, peer.parameters)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if h.parameters[name] == peer.parameters[name] {
			continue
		}
		result := "it is not in settings, so a rebuilt replica gets the primary's"
		if _, converted := h.block.settings[name]; converted {
			result = "all nodes get that of " + h.file
		}
		h.remark(config.Differs, peer.file, "it has another value for %s; %s", shown(name), result)
	}
}

// place adds what depends on all hosts.
func (h *host) place(hosts []*host, primary string) error {
	b := &h.block
	for _, each := range hosts {
		if each.neverPrimary {
			b.neverPrimary = append(b.neverPrimary, cmp.Or(each.node, "NODE"))
		}
		if each.neverPrimary && each.node == "" {
			h.remark(config.ToMend, each.file, "the file has no name; use --node, or replace NODE in never_primary")
		}
		// The cluster has its own slots for replicas. This one would keep WAL for nobody.
		b.slots = slices.DeleteFunc(b.slots, func(slot string) bool { return slot == slotOf(each.member) })
	}
	h.checkCurrentReads(len(hosts) - 1)
	if len(hosts) == 1 {
		h.remark(config.Differs, h.file, "the other hosts' tags and settings are unknown, so any of them may become the primary; give their files with --peer NODE=FILE")
	}
	switch b.adopt = cmp.Or(primary, unknownPrimary); {
	case primary == "":
		h.remark(config.ToMend, "postgres "+b.name, "adopt must name the node of the leader; use --primary, or replace %s", unknownPrimary)
	case len(hosts) > 1 && !slices.ContainsFunc(hosts, func(o *host) bool { return o.node == primary }):
		return fmt.Errorf("none of the files is from the primary %q; correct --primary, or add its file with --peer", primary)
	}
	return nil
}

// checkCurrentReads reports that no particular replica is certain to have applied every commit any more.
func (h *host) checkCurrentReads(replicas int) {
	confirming, _ := strconv.Atoi(h.block.synchronous)
	hadCurrentReads := h.synchronous && !h.quorum && strings.EqualFold(h.parameters["synchronous_commit"], "remote_apply")
	if hadCurrentReads && replicas > max(confirming, 1) {
		h.remark(config.Differs, "synchronous_commit", "despite remote_apply, a replica behind /sync can lack a confirmed commit; see 'Current reads' in docs/reference/postgresql.md")
	}
}
