package httpstore

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"linuxha/internal/cluster/tiebreaker"
	"linuxha/internal/driver/keys"
)

// OpenWitness returns a client of a witness server. The token must be in w, not in a file.
func OpenWitness(w tiebreaker.Witness, timeout time.Duration) (*Register, error) {
	token, err := keys.ParseToken(w.Token)
	if err != nil {
		return nil, errors.New("the token is incomplete or damaged; copy all that 'ha witness add' printed")
	}
	config := &tls.Config{
		MinVersion:         tls.VersionTLS13,
		InsecureSkipVerify: true, // the pin replaces CAs and host names
		VerifyConnection: func(state tls.ConnectionState) error {
			if !token.Pinned(state.PeerCertificates[0]) {
				return errors.New("this server did not issue the token; check the address, or run 'ha witness add' there")
			}
			return nil
		},
	}
	r := newRegister(w.URL()+"/v1/records", timeout, config, witness{token})
	r.identity = token.Hash()
	return r, nil
}

type witness struct{ token keys.Token }

func (w witness) authorize(r *http.Request, _ []byte) {
	r.Header.Set("Authorization", "Bearer "+w.token.String())
}

func (witness) failure(r *response) error {
	if r.status == http.StatusNotFound {
		return errMissing
	}
	return fmt.Errorf("the witness server responds with %.200q (HTTP %d)", strings.TrimSpace(string(r.body)), r.status)
}
