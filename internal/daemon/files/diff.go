package files

import (
	"cmp"
	"context"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/daemon/files/tree"
)

const (
	maxListed    = 1000 // changes of one node
	maxShown     = 20   // files with contents in one diff
	maxShownSize = 64 << 10
	maxShownRows = 2000
)

// Diff compares the files of the other nodes with those here.
func (k *Keeper) Diff(ctx context.Context, r client.FilesRequest) (_ *client.FilesPlan, err error) {
	block := cluster.FileSet{FileScope: cluster.FileScope{Paths: r.Paths}}
	if len(r.Paths) == 0 {
		if block, err = k.block(r.Set); err != nil {
			return nil, err
		}
	}
	g := k.gather(ctx, block)
	defer g.close()
	scan := message{Op: opScan, Set: block.ID, Tree: tree.Tree{Scope: block.FileScope}}
	own, err := g.self.ask(scan)
	if err != nil {
		return nil, err
	}
	plan, shown := &client.FilesPlan{Set: block.ID, From: k.Node, Nodes: g.skipped, Excluded: block.Exclude}, 0
	for _, m := range g.others() {
		theirs, err := m.call(scan)
		var current message
		if err == nil && block.ID != "" {
			current, err = m.call(message{Op: opCurrent, Set: block.ID, KeepsACLs: true})
		}
		if err != nil {
			plan.Nodes = append(plan.Nodes, client.NodeFiles{Node: m.node, Skipped: err.Error()})
			continue
		}
		changes := tree.Compare(theirs.Tree, own.Tree)
		unedited := current.Unseen.knownTo(k.Node, theirs.Tree.Overlay(current.Tree))
		n := describe(m.node, changes, unedited.Unmask(own.Tree))
		n.Warnings = differentACLs(theirs.Tree, own.Tree)
		for i, c := range changes[:len(n.Changes)] {
			if shown < maxShown && hasOtherContent(c) && k.mayShow(block, c.Path()) {
				addTexts(&n.Changes[i], c.New, m, g.self)
				shown++
			}
		}
		plan.Nodes = append(plan.Nodes, n)
	}
	return plan, nil
}

func hasOtherContent(c tree.Change) bool {
	return c.Old.Kind == tree.File && c.New.Kind == tree.File && c.Old.Sum != c.New.Sum
}

// mayShow allows only the YAML files of a Compose project, because its env files and secrets can have any name.
func (k *Keeper) mayShow(block cluster.FileSet, name string) bool {
	if r := k.State().Config.FindResource(block.Resource); r != nil && r.Agent == cluster.ComposeAgent {
		return slices.Contains([]string{".yaml", ".yml"}, path.Ext(name))
	}
	return block.ID != ""
}

func addTexts(c *client.FileChange, e tree.Entry, from, to peer) {
	show := message{Op: opShow, Tree: tree.Tree{Entries: []tree.Entry{e}}}
	before, fromErr := from.call(show)
	after, toErr := to.call(show)
	if err := cmp.Or(fromErr, toErr); err != nil {
		c.Detail = strings.TrimPrefix(c.Detail+", not shown: "+err.Error(), ", ")
	} else if was, is := expiry(before.Text), expiry(after.Text); was != "" && is != "" && was != is {
		c.Detail = strings.TrimPrefix(c.Detail+", certificate expires "+was+" -> "+is, ", ")
	} else {
		c.Old, c.New = before.Text, after.Text
	}
}

// expiry returns that of the certificate with which a text begins, or "".
func expiry(text string) string {
	if block, _ := pem.Decode([]byte(text)); block != nil && strings.HasPrefix(text, "-----") {
		if c, err := x509.ParseCertificate(block.Bytes); err == nil {
			return c.NotAfter.Format(time.RFC3339)
		}
	}
	return ""
}

// secretName matches the files that hold secrets by convention.
var secretName = regexp.MustCompile(`\.key$|passwd|\.env($|\.)`)

// publicText returns a small text file that every user of its host may read, unless it looks like a secret.
func publicText(d tree.Disk, t tree.Tree, name string) (string, error) {
	private, notText := errors.New("private"), errors.New("large or binary")
	e := t.Find(name)
	if e.Kind != tree.File || e.Mode&0o004 == 0 || secretName.MatchString(path.Base(name)) {
		return "", private
	}
	for dir := t.Find(path.Dir(name)); dir.Kind != ""; dir = t.Find(path.Dir(dir.Path)) {
		if dir.Mode&0o001 == 0 {
			return "", private
		}
	}
	if e.Size > maxShownSize {
		return "", notText
	}
	var b strings.Builder
	if err := d.Read(&b, e); err != nil {
		return "", tree.Failure("read", name, err)
	}
	text := b.String()
	if !utf8.ValidString(text) || strings.Contains(text, "\x00") || strings.Count(text, "\n") > maxShownRows {
		return "", notText
	}
	// PEM, OpenSSH and PGP; JWK; WireGuard; DNSSEC; PuTTY; age; OpenVPN.
	for _, mark := range []string{"PRIVATE KEY", `"kty"`, "PrivateKey", "Private-key-format", "Private-Lines", "SECRET-KEY", "Static key"} {
		if strings.Contains(text, mark) {
			return "", private
		}
	}
	return text, nil
}

// describe lists a node's changes. It sorts them, so that the limit cuts off the harmless ones.
func describe(node string, changes []tree.Change, unedited tree.Tree) client.NodeFiles {
	edited := func(c tree.Change) bool { return !c.Old.Same(unedited.Find(c.Path())) }
	harm := func(c tree.Change) int {
		return slices.Index([]bool{edited(c), c.New.Kind == "", c.Old.Kind != "", true}, true)
	}
	slices.SortStableFunc(changes, func(a, b tree.Change) int { return harm(a) - harm(b) })
	n := client.NodeFiles{Node: node, Omitted: max(len(changes)-maxListed, 0)}
	for _, c := range changes[:len(changes)-n.Omitted] {
		x := client.FileChange{Path: tree.Quote(c.Path()), Edited: edited(c)}
		switch {
		case c.Old.Kind == "":
			x.Action = "add"
		case c.New.Kind == "":
			x.Action = "delete"
		default:
			x.Action, x.Detail = "replace", detail(c.Old, c.New)
		}
		n.Changes = append(n.Changes, x)
	}
	return n
}

func detail(a, b tree.Entry) string {
	if a.Kind != b.Kind {
		return fmt.Sprintf("%s -> %s", a.Kind, b.Kind)
	}
	var parts []string
	note := func(what, from, to string) {
		if from != to {
			parts = append(parts, fmt.Sprintf("%s %s -> %s", what, tree.Quote(from), tree.Quote(to)))
		}
	}
	note("link", a.Target, b.Target)
	note("mode", fmt.Sprintf("%04o", a.Mode), fmt.Sprintf("%04o", b.Mode))
	note("owner", a.User+":"+a.Group, b.User+":"+b.Group)
	return strings.Join(parts, ", ")
}
