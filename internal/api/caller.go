package api

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/view/redact"
)

// Caller is who has sent a request, with the evidence for it.
type Caller struct {
	client.Caller
	proof  proof
	right  cluster.Right         // that gives the role
	filter func() *redact.Filter // see visible
}

// proof is what a caller has shown. What it is worth depends on the state and the time.
type proof struct {
	root    bool // or the user that the daemon runs as, who can read all its files
	account func() account
	claimed string            // for whom the client says that it acts
	kind    cluster.RightKind // of hash
	hash    string
	from    string
	signIns *signIns // of the node that is asked
}

// proofOf collects what the request and its connection show. A token counts before a certificate.
func proofOf(r *http.Request) proof {
	if local, ok := r.Context().Value(connKey{}).(*localConn); ok {
		return proof{root: local.root(), account: local.account, claimed: r.Header.Get(client.ForHeader)}
	}
	var p proof
	p.from, _, _ = net.SplitHostPort(r.RemoteAddr)
	if token := bearer(r); token != "" {
		p.kind, p.hash = cluster.TokenRight, hashOf([]byte(token))
		// A code opens nothing but the route that uses it up.
		if strings.HasPrefix(token, sessionPrefix) || strings.HasPrefix(token, codePrefix) && r.Pattern == "POST /v1/session" {
			p.kind = cluster.SessionRight
		}
	} else if r.TLS != nil && len(r.TLS.PeerCertificates) > 0 {
		p.kind, p.hash = cluster.CertificateRight, hashOf(r.TLS.PeerCertificates[0].RawSubjectPublicKeyInfo)
	}
	return p
}

// bearer returns the token of a request, "" if it has none.
func bearer(r *http.Request) string {
	if scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " "); strings.EqualFold(scheme, "Bearer") {
		return strings.TrimSpace(token)
	}
	return ""
}

func hashOf(data []byte) string {
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:])
}

// caller returns who has shown p, with the highest role that a right gives them now.
func (p proof) caller(state *cluster.State) Caller {
	if p.root {
		return Caller{Caller: client.Caller{Name: "root", Kind: cluster.UserRight, Role: cluster.Admin}, proof: p}
	}
	c := Caller{Caller: client.Caller{Kind: p.kind, From: p.from}, proof: p}
	holds := func(r cluster.Right) bool { return r.Kind == p.kind && r.Hash == p.hash }
	if p.account != nil {
		a := p.account()
		c.Name, c.Kind = a.name, cluster.UserRight
		holds = func(r cluster.Right) bool {
			return r.Kind == cluster.UserRight && r.Name == a.name || r.Kind == cluster.GroupRight && slices.Contains(a.groups, r.Name)
		}
	}
	rights := state.Rights()
	if p.kind == cluster.SessionRight {
		if _, hasEnded := p.signIns.signedOut.Load(p.hash); hasEnded {
			return c
		}
		rights = append(rights, p.signIns.all()...)
	}
	for _, r := range rights {
		if holds(r) && r.Holds(rights, time.Now()) && !c.Role.Includes(r.Role) {
			c.Name, c.Role, c.Expires, c.right = cmp.Or(c.Name, r.Session.Person, r.Name), r.Role, r.Expires, r
		}
	}
	if c.Kind == cluster.SessionRight {
		c.Session = c.right.Name
	}
	return c
}

// signature says for the log who asks a node, and from where. Only root is believed when it
// claims another name: that of the person behind sudo, or of an agent.
func (c Caller) signature(claimed, node string) string {
	switch {
	case c.proof.root:
		return cmp.Or(claimed, c.proof.claimed, c.Name) + " on " + node
	case c.Kind == cluster.SessionRight:
		return fmt.Sprintf("%s (web) from %s via %s", c.Name, c.From, node)
	case c.Kind == cluster.UserRight:
		return c.Name + " on " + node
	}
	return fmt.Sprintf("%s %s from %s via %s", c.Kind, c.Name, c.From, node)
}

// Keys of the values in a request's context.
type (
	connKey   struct{}
	callerKey struct{}
)

// callerOf returns who has sent r.
func callerOf(r *http.Request) Caller { return callerIn(r.Context()) }

func callerIn(ctx context.Context) Caller {
	c, _ := ctx.Value(callerKey{}).(Caller)
	return c
}
