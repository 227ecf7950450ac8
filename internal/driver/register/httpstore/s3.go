package httpstore

import (
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/xml"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"linuxha/internal/cluster/tiebreaker"
	"linuxha/internal/driver/register"
)

// OpenS3 returns a client of a bucket. It reads none of the files that s names: the secret must be
// in s, and roots has the CAs (nil: the system's).
func OpenS3(s tiebreaker.S3, roots *x509.CertPool, timeout time.Duration) *Register {
	return newRegister(s.URL, timeout, &tls.Config{RootCAs: roots}, s3{cmp.Or(s.Region, tiebreaker.DefaultRegion), s.Key, s.Secret})
}

type s3 struct{ region, key, secret string }

func (s s3) authorize(r *http.Request, body []byte) { s.sign(r, body, time.Now()) }

// sign adds an AWS Signature Version 4. It covers every header, so that a proxy cannot drop the
// condition unnoticed. The configuration allows no query, and no path that needs escaping.
func (s s3) sign(r *http.Request, body []byte, now time.Time) {
	digest := func(data []byte) string { return fmt.Sprintf("%x", sha256.Sum256(data)) }
	stamp := now.UTC().Format("20060102T150405Z")
	r.Header.Set("X-Amz-Date", stamp)
	r.Header.Set("X-Amz-Content-Sha256", digest(body))

	values := map[string]string{"host": r.Host}
	for name := range r.Header {
		values[strings.ToLower(name)] = r.Header.Get(name)
	}
	names := slices.Sorted(maps.Keys(values))
	canonical := []string{r.Method, r.URL.Path, ""}
	for _, name := range names {
		canonical = append(canonical, name+":"+values[name])
	}
	signed := strings.Join(names, ";")
	canonical = append(canonical, "", signed, digest(body))

	const algorithm = "AWS4-HMAC-SHA256"
	scope := []string{stamp[:8], s.region, "s3", "aws4_request"}
	text := strings.Join([]string{algorithm, stamp, strings.Join(scope, "/"), digest([]byte(strings.Join(canonical, "\n")))}, "\n")
	signature := []byte("AWS4" + s.secret)
	for _, part := range append(scope, text) {
		mac := hmac.New(sha256.New, signature)
		mac.Write([]byte(part))
		signature = mac.Sum(nil)
	}
	r.Header.Set("Authorization", fmt.Sprintf("%s Credential=%s/%s, SignedHeaders=%s, Signature=%x", algorithm, s.key, strings.Join(scope, "/"), signed, signature))
}

// s3Hints say what to do about an error code.
var s3Hints = map[string]string{
	"AccessDenied":                 "the key needs s3:GetObject, s3:PutObject, s3:DeleteObject and s3:ListBucket",
	"AuthorizationHeaderMalformed": "check region",
	"InvalidAccessKeyId":           "check key",
	"NoSuchBucket":                 "create the bucket, or correct url",
	"NotImplemented":               "the server may lack conditional writes",
	"RequestTimeTooSkewed":         "set this node's clock",
	"SignatureDoesNotMatch":        "check secret and region",
}

// failure shows only the error's code: the rest of the body may quote credentials.
func (s3) failure(r *response) error {
	var e struct{ Code string }
	_ = xml.Unmarshal(r.body, &e) // a proxy's error page has no code
	switch {
	case r.status == http.StatusNotFound && e.Code == "NoSuchKey":
		return errMissing
	case r.status == http.StatusConflict && e.Code == "ConditionalRequestConflict": // Amazon S3, in a race
		return register.ErrConflict
	case r.status/100 == 3:
		return fmt.Errorf("the server redirects (HTTP %d); set url to the bucket's own regional endpoint", r.status)
	case s3Hints[e.Code] != "":
		return fmt.Errorf("the server responds with %s (HTTP %d); %s", e.Code, r.status, s3Hints[e.Code])
	case e.Code != "":
		return fmt.Errorf("the server responds with %.60q (HTTP %d)", e.Code, r.status)
	}
	return fmt.Errorf("the server responds with HTTP %d and no S3 error code; check url", r.status)
}
