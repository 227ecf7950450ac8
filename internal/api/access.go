package api

import (
	"cmp"
	"crypto/x509"
	"encoding/pem"
	"net/http"
	"slices"
	"strings"

	"linuxha/client"
	"linuxha/internal/cluster"
)

// tokenPrefix lets people and scanners for leaked secrets recognise a token.
const tokenPrefix = "hat_"

// Openable returns the parts of the API that can be opened to everybody.
func Openable() (parts []string) {
	for _, r := range routes() {
		if r.open != "" && !slices.Contains(parts, r.open) {
			parts = append(parts, r.open)
		}
	}
	return parts
}

func (s *server) whoami(w http.ResponseWriter, r *http.Request) {
	answer(w, http.StatusOK, callerOf(r).Caller)
}

func (s *server) access(w http.ResponseWriter, _ *http.Request) {
	state, _ := s.State()
	answer(w, http.StatusOK, client.AccessView{Rights: append([]cluster.Right{}, state.Rights()...), Open: append([]string{}, state.Access.Open...)})
}

func (s *server) grant(w http.ResponseWriter, r *http.Request) {
	var g client.Grant
	if !decode(w, r, &g) {
		return
	}
	made := client.Granted{Right: cluster.Right{Kind: g.Kind, Name: g.Name, Role: cmp.Or(g.Role, cluster.Viewer), Expires: g.Expires.UTC()}}
	switch g.Kind {
	case cluster.TokenRight:
		made.Token, made.Hash = newSecret(tokenPrefix)
	case cluster.CertificateRight:
		certificate, err := x509.ParseCertificate(FirstCertificate([]byte(g.Certificate)).Bytes)
		if err != nil {
			refuse(w, refusal(cluster.RefusedInvalid, "this is no certificate in PEM form, which begins with -----BEGIN CERTIFICATE----- (%v)", err))
			return
		}
		made.Hash = hashOf(certificate.RawSubjectPublicKeyInfo)
		if made.Expires.IsZero() || made.Expires.After(certificate.NotAfter) {
			made.Expires = certificate.NotAfter
		}
	}
	if reply := s.Request(r.Context(), client.Request{Commands: []cluster.Command{{Access: &cluster.AccessChange{Grant: &made.Right}}}}); reply.Err != nil {
		refuse(w, reply.Err)
		return
	}
	answer(w, http.StatusOK, made)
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

func (s *server) revoke(w http.ResponseWriter, r *http.Request) {
	right := &cluster.Right{Kind: cluster.RightKind(r.PathValue("kind")), Name: r.PathValue("name")}
	s.carryOut(w, r, client.Request{Commands: []cluster.Command{{Access: &cluster.AccessChange{Revoke: right}}}})
}

func (s *server) setOpen(w http.ResponseWriter, r *http.Request) {
	part := r.PathValue("part")
	if !slices.Contains(Openable(), part) {
		refuse(w, refusal(cluster.RefusedInvalid, "%.40q is nothing that can be open to everybody: take %s", part, strings.Join(Openable(), " or ")))
		return
	}
	change := &cluster.AccessChange{Open: part}
	if r.Method == http.MethodDelete {
		change = &cluster.AccessChange{Close: part}
	}
	s.carryOut(w, r, client.Request{Commands: []cluster.Command{{Access: change}}})
}
