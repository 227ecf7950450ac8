package keys

import (
	"crypto/x509"
	"testing"
	"time"
)

func TestNodesOneStepApartUnderstandEachOther(t *testing.T) {
	authority, _ := NewAuthority("test")
	certificate, authorityKey, _ := authority.PEM()
	own, _, _ := NewNodeKey("alpha")
	key, _ := own.PEM()
	old := Set{Ring: NewRing(), Authorities: []AuthorityPEM{{certificate, authorityKey}}}
	fresh, err := old.WithFresh()
	if err != nil {
		t.Fatal(err)
	}
	steps := []Set{old, fresh, fresh.UsingNewest(), fresh.UsingNewest().OnlyUsed()}
	identity := func(s Set) *Identity {
		_, id, err := s.Open("alpha", key)
		if err != nil {
			t.Fatal(err)
		}
		return id
	}
	for i, hearer := range steps {
		for j, speaker := range steps {
			want := !(i == 0 && j >= 2 || i == 3 && j <= 1)
			_, err := identity(hearer).Verify([]*x509.Certificate{identity(speaker).Certificate().Leaf})
			if _, heard := hearer.Ring.Find(speaker.Ring.Active); heard != want || (err == nil) != want {
				t.Errorf("step %d hears step %d: heartbeats %v, TLS %v; want %v", i, j, heard, err, want)
			}
		}
	}
	server, _ := authority.IssueServer([]string{"alpha"}, nil, time.Unix(0, 0))
	leaf, _ := x509.ParseCertificate(server.Certificate[0])
	if name, err := identity(old).Verify([]*x509.Certificate{leaf}); err == nil {
		t.Errorf("a certificate for HTTPS passes for node %s", name)
	}
}
