package certs

import (
	"bytes"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// PostgreSQL has one list of CAs for all clients, and no rule can name an issuer. So a role of the cluster
// admits only one exact subject, and the server's copy of each other root CA gets a name constraint that
// excludes that subject. OpenSSL enforces the constraints of a trusted root on every chain below it, and
// does not verify the root's own signature, which the change invalidates.

// Subject is the distinguished name in a role's certificate, as clientname=DN compares it.
func Subject(role string) string { return "CN=" + role }

// Decode returns the certificates of a PEM file. It fails rather than skip one, whose clients would be locked out.
func Decode(file []byte) (certificates [][]byte, err error) {
	var text []byte
	for line := range bytes.Lines(file) { // joined files have a byte-order mark each
		if line = bytes.Trim(line, "\ufeff \t\r\n"); !bytes.HasPrefix(line, []byte("#")) {
			text = append(append(text, line...), '\n')
		}
	}
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if block.Type == "CERTIFICATE" {
			certificates = append(certificates, block.Bytes)
		}
	}
	if bytes.Count(text, []byte("CERTIFICATE-----")) != 2*len(certificates) {
		return nil, errors.New("a certificate is damaged, or is not between lines with only BEGIN CERTIFICATE and END CERTIFICATE")
	}
	return certificates, nil
}

// Restrict returns an administrator's CAs in a form that cannot certify the Subject of any of the roles.
func Restrict(bundle []byte, roles ...string) (restricted []byte, err error) {
	all, err := Decode(bundle)
	if err != nil {
		return nil, err
	}
	roots := 0
	for _, der := range all {
		c, err := x509.ParseCertificate(der)
		if err != nil {
			return nil, err
		}
		if !c.IsCA || slices.Contains(roles, c.Subject.CommonName) {
			return nil, fmt.Errorf("the certificate of %q cannot serve as a CA", c.Subject)
		}
		if canonical(c.Subject) == canonical(c.Issuer) {
			if der, err = exclude(c, roles); err != nil {
				return nil, fmt.Errorf("the certificate of %q: %w", c.Subject, err)
			}
			roots++
		}
		restricted = append(restricted, encode("CERTIFICATE", der)...)
	}
	if roots == 0 {
		return nil, errors.New("it has no certificate of a root CA in PEM format")
	}
	return restricted, nil
}

// canonical is equal for all names that OpenSSL considers equal.
func canonical(name pkix.Name) string {
	var parts []string
	for _, a := range name.Names {
		parts = append(parts, strings.ToLower(strings.Join(strings.Fields(fmt.Sprint(a.Type, "=", a.Value)), "")))
	}
	slices.Sort(parts)
	return strings.Join(parts, ",")
}

var (
	oidCommonName      = asn1.ObjectIdentifier{2, 5, 4, 3}
	oidNameConstraints = asn1.ObjectIdentifier{2, 5, 29, 30}
)

// exclude adds the roles to the excluded subtrees of a CA (RFC 5280, 4.2.1.10).
func exclude(c *x509.Certificate, roles []string) (der []byte, err error) {
	marshal := func(value any, params string) []byte {
		der, failed := asn1.MarshalWithParams(value, params)
		err = errors.Join(err, failed)
		return der
	}
	var constraints struct {
		Permitted []asn1.RawValue `asn1:"optional,tag:0"`
		Excluded  []asn1.RawValue `asn1:"optional,tag:1"`
	}
	var extensions []pkix.Extension
	for _, e := range c.Extensions {
		if !e.Id.Equal(oidNameConstraints) {
			extensions = append(extensions, e)
		} else if _, err := asn1.Unmarshal(e.Value, &constraints); err != nil {
			return nil, err
		}
	}
	for _, role := range roles {
		// OpenSSL converts every string type to UTF-8 for a comparison, except the numeric one.
		for _, tag := range []int{asn1.TagUTF8String, asn1.TagNumericString} {
			name := pkix.RDNSequence{{{Type: oidCommonName, Value: asn1.RawValue{Tag: tag, Bytes: []byte(role)}}}}
			constraints.Excluded = append(constraints.Excluded, asn1.RawValue{Tag: asn1.TagSequence, IsCompound: true, Bytes: marshal(name, "explicit,tag:4")})
		}
	}
	extensions = append(extensions, pkix.Extension{Id: oidNameConstraints, Value: marshal(constraints, "")})
	var certificate struct {
		Fields               []asn1.RawValue // the last has the extensions, which every CA has
		Algorithm, Signature asn1.RawValue
	}
	if _, err := asn1.Unmarshal(c.Raw, &certificate); err != nil {
		return nil, err
	}
	certificate.Fields[len(certificate.Fields)-1] = asn1.RawValue{FullBytes: marshal(extensions, "explicit,tag:3")}
	der = marshal(certificate, "")
	return der, err
}
