package settings

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Check is a health check of a resource, as it is configured: a zero field has its default.
// Exactly one of HTTP, TCP, DNS, Command and Path is set.
type Check struct {
	HTTP    string `json:"http,omitempty"`
	TCP     string `json:"tcp,omitempty"`
	DNS     string `json:"dns,omitempty"`
	Command string `json:"command,omitempty"`
	Path    string `json:"path,omitempty"`

	Status   string `json:"status,omitempty"`
	Contains string `json:"contains,omitempty"`
	Host     string `json:"host,omitempty"`
	CA       string `json:"ca,omitempty"`
	Verify   string `json:"verify,omitempty"`
	Proves   string `json:"proves,omitempty"`
	User     string `json:"user,omitempty"` // NAME or NAME:GROUP

	Role     string        `json:"role,omitempty"` // "promoted" or "unpromoted"; "": any
	Interval time.Duration `json:"interval,omitempty"`
	Timeout  time.Duration `json:"timeout,omitempty"`
	Fall     int           `json:"fall,omitempty"`
	Rise     int           `json:"rise,omitempty"`
	OnFail   string        `json:"on_fail,omitempty"`
}

// The values of Check.OnFail.
const (
	CheckRestarts  = "restart"
	CheckWithdraws = "withdraw"
)

// The values of Check.Verify: what an HTTPS check requires of the certificate.
const (
	VerifyFull  = "full"  // a trusted issuer, the name and the dates; the default
	VerifyName  = "name"  // the name and the dates
	VerifyDates = "dates" // only that it is valid now
	VerifyNone  = "none"
)

// The values of Check.Proves: what the page of an HTTP check shows to work.
const (
	ProvesApplication = "application"
	ProvesFrontPage   = "front-page"
)

// PageStatus is what 'ha protect' requires of a site that has a page. Unlike the default, it notices a redirect loop.
const PageStatus = "200-299"

// AnyStatus is the status of a liveness check, which asks only whether the server answers.
const AnyStatus = "100-599"

// DefaultRise is how many passes in a row make a failed check healthy, unless it has its own number.
const DefaultRise = 2

// QuickRepeat is the longest pause after a probe whose result may change what a check reports.
const QuickRepeat = 500 * time.Millisecond

// Limits of checks.
const (
	MaxChecks        = 16 // of one resource
	MaxCheckCount    = 1000
	minCheckDuration = 100 * time.Millisecond
	maxCheckDuration = time.Hour
	maxCheckText     = 4096
)

// WithDefaults fills in what is not configured. A path check starts a process, so it runs less
// often. It fails at the first I/O error, but allows for a stall that the storage recovers from.
func (c Check) WithDefaults() Check {
	interval, timeout, fall := time.Second, time.Second, 3
	if c.Path != "" {
		interval, timeout, fall = 5*time.Second, 20*time.Second, 1
	}
	c.Interval, c.Timeout = cmp.Or(c.Interval, interval), cmp.Or(c.Timeout, timeout)
	c.Fall, c.Rise, c.OnFail = cmp.Or(c.Fall, fall), cmp.Or(c.Rise, DefaultRise), cmp.Or(c.OnFail, CheckRestarts)
	return c
}

// Restarts tells whether a failure counts as a failed monitor.
func (c Check) Restarts() bool { return c.OnFail != CheckWithdraws }

// IsLiveness tells whether a check passes with any HTTP answer.
func IsLiveness(c Check) bool { return c.Status == AnyStatus }

// RequestsPage tells whether the check is an HTTP check that needs more than any answer.
func RequestsPage(c Check) bool { return c.HTTP != "" && !IsLiveness(c) }

// IsFrontPageOnly tells whether a check's page may pass without the application. Unless the check specifies
// that, it applies to the front page as 'ha protect' writes it by itself.
func IsFrontPageOnly(c Check) bool {
	if c.Proves != "" {
		return c.Proves == ProvesFrontPage
	}
	u, err := c.URL()
	if err != nil || c.Contains != "" {
		return false
	}
	return c.Status == PageStatus && u.RequestURI() == "/"
}

// Origin returns the scheme, host and port of a valid HTTP check, as a client would write them.
func Origin(c Check) string {
	u, _ := c.URL()
	host := cmp.Or(c.Host, u.Host)
	if u.Port() != "" && (&url.URL{Host: host}).Port() == "" {
		host += ":" + u.Port()
	}
	return u.Scheme + "://" + host
}

// RunsCommand tells whether the check is a command.
func RunsCommand(c Check) bool { return c.Command != "" }

// RepeatPause returns the time to the next probe while the check is about to fail. A
// network check that restarts nothing does not wait for its interval then, so that it can be long.
func RepeatPause(c Check) time.Duration {
	interval := c.WithDefaults().Interval
	isNetworkCheck := c.HTTP+c.TCP+c.DNS != ""
	if isNetworkCheck && !c.Restarts() {
		return min(interval, QuickRepeat)
	}
	return interval
}

// DetectionTime returns how long the check can take to notice a fault that makes its probes fail at once.
func DetectionTime(c Check) time.Duration {
	full := c.WithDefaults()
	return full.Interval + time.Duration(full.Fall-1)*RepeatPause(c)
}

// UsesTLS tells whether the check requests an https URL.
func (c Check) UsesTLS() bool { return strings.HasPrefix(strings.ToLower(c.HTTP), "https:") }

// AppliesTo tells whether the check runs on an instance in this role.
func (c Check) AppliesTo(promoted bool) bool {
	return c.Role == "" || promoted == (c.Role == "promoted")
}

// URL returns what an HTTP check requests. A path alone is on port 80 of this host.
func (c Check) URL() (*url.URL, error) {
	text := c.HTTP
	if strings.HasPrefix(text, "/") {
		text = "http://127.0.0.1" + text
	}
	u, err := url.Parse(text)
	switch {
	case err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "" || u.Port() != "" && !isPort(u.Port()):
		return nil, errors.New(`write a path such as "/healthz", or a URL such as "http://127.0.0.1:8080/healthz"`)
	case u.User != nil:
		return nil, errors.New("a URL with a password would be shown with the configuration; use a command that reads it from a file")
	}
	return u, nil
}

// Address returns the host and port that a TCP check connects to. A port alone is on this host.
func (c Check) Address() (string, error) {
	if isPort(c.TCP) {
		return "127.0.0.1:" + c.TCP, nil
	}
	if u, err := url.Parse("//" + c.TCP); err != nil || u.Host != c.TCP || u.Hostname() == "" || !isPort(u.Port()) {
		return "", errors.New(`write a port from 1 to 65535, or an address such as "[::1]:5432"`)
	}
	return c.TCP, nil
}

// Target returns the host that an HTTP, TCP or DNS check connects to, or "".
func (c Check) Target() string {
	if q, err := QueryOf(c); err == nil {
		return q.Server.Addr().String()
	}
	if u, err := c.URL(); err == nil {
		return u.Hostname()
	}
	address, _ := c.Address() // it is empty after an error
	return (&url.URL{Host: address}).Hostname()
}

func isPort(text string) bool {
	n, err := strconv.ParseUint(text, 10, 16)
	return err == nil && n > 0
}

// Accepts tells whether an HTTP status code passes.
func (c Check) Accepts(code int) (bool, error) {
	accepts := false
	for span := range strings.SplitSeq(cmp.Or(c.Status, "200-399"), ",") {
		from, to, isRange := strings.Cut(span, "-")
		if !isRange {
			to = from
		}
		first, _ := strconv.Atoi(strings.TrimSpace(from))
		last, _ := strconv.Atoi(strings.TrimSpace(to))
		if first < 100 || last < first || last > 599 {
			return false, errors.New(`write status codes or ranges, such as "200-299, 401"`)
		}
		accepts = accepts || first <= code && code <= last
	}
	return accepts, nil
}

// Validate returns the first field that is wrong, "" for the check as a whole, and why.
func (c Check) Validate() (field string, err error) {
	kinds := 0
	for _, target := range []string{c.HTTP, c.TCP, c.DNS, c.Command, c.Path} {
		if target != "" {
			kinds++
		}
	}
	if kinds != 1 {
		return "", errors.New("set exactly one of http, tcp, dns, command and path; several checks need a block each")
	}
	if len(c.HTTP+c.TCP+c.DNS+c.Command+c.Path+c.Status+c.Contains+c.Host+c.CA+c.User) > maxCheckText {
		return "", fmt.Errorf("its strings are limited to %d bytes in total", maxCheckText)
	}
	if field, err := c.validateTarget(); err != nil {
		return field, err
	}
	c = c.WithDefaults()
	_, badStatus := c.Accepts(0)
	const onlyHTTP, duration = "it applies only to an http check", "it must be between 100ms and 1h"
	const onlyHTTPS = "it applies only to the check of an https URL"
	const proofs = `write "application" or "front-page"`
	count := fmt.Sprintf("it must be between 1 and %d", MaxCheckCount)
	for _, rule := range []struct {
		field  string
		broken bool
		why    string
	}{
		{"status", c.Status != "" && c.HTTP == "", onlyHTTP},
		{"status", badStatus != nil, fmt.Sprint(badStatus)},
		{"contains", c.Contains != "" && c.HTTP == "", onlyHTTP},
		{"host", c.Host != "" && c.HTTP == "", onlyHTTP},
		{"host", strings.ContainsFunc(c.Host, func(r rune) bool { return r <= ' ' || r > '~' || r == '/' }), `write a host name, such as "www.example.org"`},
		{"ca", c.CA != "" && !c.UsesTLS(), onlyHTTPS},
		{"ca", c.CA != "" && !path.IsAbs(c.CA), "write the absolute path of a PEM file"},
		{"verify", c.Verify != "" && !c.UsesTLS(), onlyHTTPS},
		{"verify", !slices.Contains([]string{"", VerifyFull, VerifyName, VerifyDates, VerifyNone}, c.Verify), `write "full", "name", "dates" or "none"`},
		{"ca", c.CA != "" && cmp.Or(c.Verify, VerifyFull) != VerifyFull, `only verify = "full" tests the issuer`},
		{"proves", c.Proves != "" && c.HTTP == "", onlyHTTP},
		{"proves", !slices.Contains([]string{"", ProvesApplication, ProvesFrontPage}, c.Proves), proofs},
		{"user", c.User != "" && c.Command == "", "it applies only to a command check"},
		{"role", c.Role != "" && c.Role != "promoted" && c.Role != "unpromoted", `write "promoted" or "unpromoted"`},
		{"on_fail", c.OnFail != CheckRestarts && c.OnFail != CheckWithdraws, `write "restart" or "withdraw"`},
		{"role", c.Role == "unpromoted" && c.Restarts(), `add on_fail = "withdraw": replicas fail such a check when their primary is lost, and restarting them would prevent the promotion`},
		{"interval", c.Interval < minCheckDuration || c.Interval > maxCheckDuration, duration},
		{"timeout", c.Timeout < minCheckDuration || c.Timeout > maxCheckDuration, duration},
		{"fall", c.Fall < 1 || c.Fall > MaxCheckCount, count},
		{"rise", c.Rise < 1 || c.Rise > MaxCheckCount, count},
	} {
		if rule.broken {
			return rule.field, errors.New(rule.why)
		}
	}
	return "", nil
}

func (c Check) validateTarget() (field string, err error) {
	switch {
	case c.HTTP != "":
		_, err = c.URL()
		return "http", err
	case c.TCP != "":
		_, err = c.Address()
		return "tcp", err
	case c.DNS != "":
		_, err = QueryOf(c)
		return "dns", err
	case c.Command != "":
		words, err := Words(c.Command)
		if err == nil && (len(words) == 0 || words[0] == "") {
			err = errors.New("it names no program")
		} else if slices.ContainsFunc([]string{"|", "&&", "||"}, func(operator string) bool {
			return slices.Contains(words, operator) && slices.Contains(strings.Fields(c.Command), operator) // not if quoted
		}) {
			err = errors.New(`no shell runs it; for a pipeline, write "sh -c '...'"`)
		}
		return "command", err
	case !path.IsAbs(c.Path) || strings.ContainsRune(c.Path, 0):
		return "path", errors.New("write the absolute path of a directory")
	}
	return "", nil
}
