package ops

import (
	"cmp"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"slices"
	"strings"

	"linuxha/client"
	"linuxha/internal/cluster"
)

func grant(c *Change) error {
	g := c.order.Right
	r := cluster.Right{Kind: g.Kind, Name: g.Name, Role: cmp.Or(g.Role, cluster.Viewer), Expires: g.Expires.UTC(), Hash: c.order.TokenHash}
	if (g.Kind == cluster.TokenRight) != (r.Hash != "") || g.Kind == cluster.SessionRight {
		return refusal(cluster.RefusedInvalid, "a permission is for a user, group, token or certificate, and only a token has a %q", tokenHash)
	}
	if g.Kind == cluster.CertificateRight {
		certificate, err := x509.ParseCertificate(FirstCertificate([]byte(g.Certificate)).Bytes)
		if err != nil {
			return refusal(cluster.RefusedInvalid, "this is not a PEM certificate, which begins with -----BEGIN CERTIFICATE----- (%v)", err)
		}
		r.Hash = hashOf(certificate.RawSubjectPublicKeyInfo)
		if r.Expires.IsZero() || r.Expires.After(certificate.NotAfter) {
			r.Expires = certificate.NotAfter
		}
	}
	c.Result.Rights = []cluster.Right{r}
	c.add(cluster.Command{Access: &cluster.AccessChange{Grant: &r}})
	return nil
}

// FirstCertificate returns the first certificate of a PEM text, which may hold keys as well;
// an empty block if there is none.
func FirstCertificate(text []byte) *pem.Block {
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if block.Type == "CERTIFICATE" {
			return block
		}
	}
	return &pem.Block{}
}

func revoke(c *Change) error {
	g := c.order.Right
	if *g != (client.Grant{Kind: g.Kind, Name: g.Name}) {
		return refusal(cluster.RefusedInvalid, "to revoke a permission, specify only its name and optionally its kind")
	}
	for _, r := range c.env.State.Rights() {
		switch {
		case r.Name != g.Name || g.Kind != "" && r.Kind != g.Kind:
		case r.By == "":
			c.Result.Problem = fmt.Sprintf("%s %s is still %s in the configuration: remove its block, and apply the change", r.Kind, r.Name, r.Role)
		default:
			c.Result.Rights = append(c.Result.Rights, r)
			c.add(cluster.Command{Access: &cluster.AccessChange{Revoke: &cluster.Right{Kind: r.Kind, Name: r.Name}}})
		}
	}
	switch {
	case len(c.Result.Rights) > 0:
		return nil
	case c.Result.Problem != "":
		return refusal(cluster.RefusedConflict, "%s", c.Result.Problem)
	}
	return refusal(cluster.RefusedNotFound, "there is no %.40s called %.255q; 'ha access list' lists all permissions", cmp.Or(g.Kind, "right"), g.Name)
}

func setOpen(open bool) func(*Change) error {
	return func(c *Change) error {
		part := c.order.Part
		if !slices.Contains(client.Openable(), part) {
			return refusal(cluster.RefusedInvalid, "%.40q cannot be opened without authentication; use %s", part, strings.Join(client.Openable(), " or "))
		}
		change := &cluster.AccessChange{Open: part}
		if !open {
			change = &cluster.AccessChange{Close: part}
		}
		c.add(cluster.Command{Access: change})
		return nil
	}
}

// isAccepted refuses commands that the log would reject, or that an older node could not read.
func isAccepted(c *Change) error {
	for i := range c.Request.Commands {
		if no := c.env.State.TooNew(&c.Request.Commands[i]); no != nil {
			return rejected(no)
		}
	}
	_, err := c.applied(c.Request.Commands...)
	return err
}
