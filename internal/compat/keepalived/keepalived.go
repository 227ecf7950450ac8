package keepalived

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"

	"linuxha/internal/compat/keepalived/syntax"
	"linuxha/internal/compat/oldcalls"
	"linuxha/internal/config"
)

// keepalivedDir is where a peer's files are taken to have been on its own host.
const keepalivedDir = "/etc/keepalived"

// keepalived converts each host's file, and makes one ha:ip of each virtual router.
func (t *takeover) keepalived() error {
	var routers [][]*router // of each virtual router, the hosts' versions
	for _, f := range t.files() {
		src := syntax.Source{Name: f.Name, Text: f.Text, Dir: f.Dir, ID: f.configID(), Root: t.Root}
		if f.Copied {
			src.Origin = keepalivedDir
		}
		parsed, err := syntax.Parse(src)
		if err != nil {
			return err
		}
		if !isKeepalived(f.Text, parsed) {
			return errUnknown
		}
		h := &host{takeover: t, node: f.Node, dir: f.Dir, read: map[*syntax.Statement]reading{}, calls: oldcalls.NewFinder(oldKeepalived, t.Root)}
		h.calls.Relocate = h.scriptPath
		for _, r := range h.convert(parsed) {
			at := slices.IndexFunc(routers, func(same []*router) bool { return same[0].is(r) && same[len(same)-1].node != r.node })
			if at < 0 {
				at, routers = len(routers), append(routers, nil)
			}
			routers[at] = append(routers[at], r)
		}
		t.otherHosts(parsed)
	}
	for _, same := range routers {
		t.config.Resources = append(t.config.Resources, t.merge(same))
	}
	if len(routers) == 0 {
		t.remark(config.LeftOut, t.Name, "there is no vrrp_instance that can be converted, so the configuration has no resources")
	} else {
		t.remark(config.SpelledOut, t.Name, "stop and disable keepalived on a host before ha runs this configuration there; the other hosts can keep running it")
	}
	return nil
}

// isKeepalived is false for the files of other programs that have include lines, such as nginx.
func isKeepalived(text string, parsed *syntax.Config) bool {
	mark := regexp.MustCompile(keepalivedMark)
	return mark.MatchString(text) || len(parsed.Statements) == 0 ||
		slices.ContainsFunc(parsed.Statements, func(s *syntax.Statement) bool { return mark.MatchString(s.Words[0]) })
}

// maxBlocks limits the instances of a file, and likewise its scripts and its groups.
const maxBlocks = 1000

// configID is keepalived's --config-id, by default the first part of the host name.
func (f File) configID() string {
	short, _, _ := strings.Cut(f.Node, ".")
	return cmp.Or(f.ConfigID, short)
}

// otherHosts reports conditional lines for hosts that the import does not cover.
func (t *takeover) otherHosts(parsed *syntax.Config) {
	for _, id := range slices.Sorted(maps.Keys(parsed.IDs)) {
		if !slices.ContainsFunc(t.files(), func(f File) bool { return f.configID() == id }) {
			t.remark(config.LeftOut, parsed.IDs[id].String(), "the file has lines for the config ID %q; name that host with --peer NODE@ID, or this one with --node NODE@ID", id)
		}
	}
}

// host converts the configuration of one host.
type host struct {
	*takeover
	node string
	dir  string // of its file
	read map[*syntax.Statement]reading

	calls *oldcalls.Finder

	top      block
	globals  block                        // the statements of all global_defs
	trackers map[string]*syntax.Statement // the vrrp_script and vrrp_track_process blocks, by keyword and name

	virtualLinks []virtualLink
}

func (h *host) convert(parsed *syntax.Config) []*router {
	// With unbalanced braces, all further findings would be guesses.
	if slices.ContainsFunc(parsed.Problems, func(p syntax.Problem) bool { return p.Unbalanced }) {
		h.problems(parsed, true)
		return nil
	}
	top := block(parsed.Statements)
	h.top, h.globals = top, h.inside(top, "global_defs")
	h.virtualLinks = h.findVirtualLinks()
	h.trackers = map[string]*syntax.Statement{}
	for _, s := range slices.Concat(h.named(top, "vrrp_script"), h.named(top, "vrrp_track_process")) {
		h.trackers[s.Words[0]+" "+s.Words[1]] = s
		h.read[s] = whole // until something tracks it: keepalived does not run it either
	}
	defaults := h.defaults()
	var routers []*router
	for _, s := range h.named(top, "vrrp_instance") {
		if r := h.instance(s, defaults); r != nil {
			routers = append(routers, r)
		}
	}
	for _, s := range h.named(top, "vrrp_sync_group") {
		h.syncGroup(s, routers, defaults)
	}
	routers = slices.DeleteFunc(routers, h.checkAddressless)
	for _, r := range routers {
		h.track(r, r.source, r.ignoresWeights, defaults)
		h.finish(r)
	}
	h.problems(parsed, len(h.mistakes) > 0)
	h.reportUnread("", top)
	return routers
}

// problems reports what the parser skipped. If the import fails, the error lists it, since a
// missing include may be the cause.
func (h *host) problems(parsed *syntax.Config, fails bool) {
	for _, p := range parsed.Problems {
		if fails {
			h.mistake(p.Position.String(), "%s", p.Text)
		} else {
			h.remark(config.LeftOut, p.Position.String(), "%s", p.Text)
		}
	}
}

// defaults are the settings of global_defs that instances and scripts inherit.
type defaults struct {
	version        int
	group4, group6 string
	refresh        int
	strict         bool
	bareChecksum   bool
	link           string
	user           string // of scripts: USER or USER:GROUP, "" for root
}

func (h *host) defaults() defaults {
	d := defaults{
		version:      h.integer(h.globals, "vrrp_version", 2, 3, 2),
		group4:       h.ip(h.globals, "vrrp_mcast_group4"),
		group6:       h.ip(h.globals, "vrrp_mcast_group6"),
		refresh:      h.integer(h.globals, "vrrp_garp_master_refresh", 0, day, 0),
		bareChecksum: h.flag(h.globals, "v3_checksum_as_v2", false),
		strict:       h.flag(h.globals, "vrrp_strict", false),
		link:         cmp.Or(h.word(h.globals, "default_interface"), "eth0"),
	}
	if h.HasUser(ScriptUser) {
		d.user = ScriptUser
	}
	for _, s := range h.all(h.globals, "script_user") {
		d.user = h.user(s, s.Words[1:], ScriptUser)
	}
	for _, s := range h.all(h.globals, "enable_script_security") {
		h.remark(config.SpelledOut, s.Position.String(), "ha does not check the permissions of scripts; make sure that only root can change those that run as root")
	}
	return d
}

// syncGroup joins the instances of a group. The group's own scripts go to its first member, so
// that they run once.
func (h *host) syncGroup(s *syntax.Statement, routers []*router, d defaults) {
	var members []*router
	weights := h.flag(s.Block, "sync_group_tracking_weight", false)
	for _, line := range h.entries(s.Block, "group") {
		for _, name := range line.Words {
			switch i := slices.IndexFunc(routers, func(r *router) bool { return r.name == name }); {
			case i < 0:
				h.leftOut(line, "the group's member %q is not a converted vrrp_instance", name)
			case routers[i].params["vrrp_group"] != "":
				h.leftOut(line, "%q is already in a sync group", name)
			default:
				routers[i].params["vrrp_group"], routers[i].ignoresWeights = s.Words[1], !weights
				members = append(members, routers[i])
			}
		}
	}
	if len(members) == 0 {
		h.reject(s, "the sync group %q has no members in a group block", s.Words[1])
		return
	}
	h.track(members[0], s, false, d)
	h.notify(members[0], s.Block, "vrrp_notify_group", d)
}
