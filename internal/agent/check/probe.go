package check

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/host/spawn"
	"linuxha/internal/policy/traffic"
)

// Prober runs single probes.
type Prober struct {
	// Reachable tells whether another node could use the storage on these disks: see Read.
	Reachable func(context.Context, []Disk) bool
}

// probe runs a check, whose defaults are filled in, once. Only a path check that hangs reports more
// than one outcome. A reason names no query, argument or output, since those may hold secrets.
func (p Prober) probe(ctx context.Context, c cluster.Check, report func(outcome)) {
	if c.Path != "" {
		p.probePath(ctx, c, report)
		return
	}
	ctx, cancel := context.WithTimeout(ctx, c.Timeout)
	defer cancel()
	var o outcome
	timeoutSymptom := watchServer(ctx, c)
	switch subject, err := run(ctx, c, &o); {
	case err == nil:
	case errors.Is(err, errEmpty):
		o.verdict = empty
	case errors.Is(err, context.DeadlineExceeded) || ctx.Err() != nil:
		o.verdict, o.symptom = failed, timeoutSymptom()
		o.reason = fmt.Sprintf("%s timed out after %s", subject, settings.DurationText(c.Timeout))
	default:
		o.verdict, o.symptom, o.answered = failed, symptomOf(c, err), isAnswer(err)
		o.reason = subject + " " + err.Error()
	}
	report(o)
}

// run sends the request of a check, and adds to seen what it learns besides the result.
func run(ctx context.Context, c cluster.Check, seen *outcome) (subject string, err error) {
	switch {
	case c.HTTP != "":
		return get(ctx, c, seen)
	case c.TCP != "":
		return connect(ctx, c)
	case c.DNS != "":
		return resolve(ctx, c)
	}
	return runCommand(ctx, c, seen)
}

// Try runs a check once, within ctx, and returns why it fails. A probe that ctx cuts short shows nothing.
func Try(ctx context.Context, c cluster.Check) (reason string) { return Diagnose(ctx, c).Reason }

// Diagnosis is the result of one probe.
type Diagnosis struct {
	Reason   string // why it has failed; "" if it has passed
	Symptom  traffic.Symptom
	Answered bool   // a page has returned a status or a body that the check does not accept
	Output   string // of a command that has failed; it may hold secrets
	Body     Body
}

// Body is whether a page with status 200 has any content.
type Body int

const (
	NoPage Body = iota // there was no such response
	Blank
	Filled
)

// Diagnose is Try for a caller that needs the details.
func Diagnose(ctx context.Context, c cluster.Check) (found Diagnosis) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	alone := Prober{Reachable: func(context.Context, []Disk) bool { return false }}
	alone.probe(ctx, c.WithDefaults(), func(o outcome) {
		switch {
		case ctx.Err() != nil:
		case o.verdict > slow:
			found = Diagnosis{Reason: o.reason, Symptom: o.symptom, Answered: o.answered, Output: o.output}
		default:
			found.Body = o.body
		}
		cancel()
	})
	return found
}

// Lacks returns what a check needs and this host does not have, or nil.
func Lacks(c cluster.Check) (err error) {
	switch {
	case c.Command != "":
		var job spawn.Job
		job, err = jobOf(c)
		if err == nil {
			_, err = exec.LookPath(job.Args[0])
		}
	case c.CA != "":
		_, err = readCA(c.CA)
	}
	return err
}

// maxBody is how much of a response is read, in bytes.
const maxBody = 64 << 10

// get requests a page. It notes the end of the certificate, unless the check ignores that.
func get(ctx context.Context, c cluster.Check, seen *outcome) (subject string, err error) {
	u, err := c.URL()
	if err != nil {
		return "the URL", fmt.Errorf("is not valid: %w", err)
	}
	subject = "GET "
	if c.Host != "" || c.UsesTLS() { // a server may have many such checks, all of the same path
		subject += settings.Origin(c)
	}
	subject += "/" + strings.TrimPrefix(u.EscapedPath(), "/")
	response, err := Request(ctx, c)
	if err != nil {
		return subject, err
	}
	defer response.Body.Close()
	if response.TLS != nil && c.Verify != settings.VerifyNone {
		seen.expires = response.TLS.PeerCertificates[0].NotAfter
	}
	if ok, _ := c.Accepts(response.StatusCode); !ok {
		return subject, wrongStatus(response.StatusCode)
	}
	body, err := io.ReadAll(io.LimitReader(response.Body, maxBody))
	switch {
	case c.Contains != "" && bytes.Contains(body, []byte(c.Contains)):
	case err != nil:
		return subject, networkError(err)
	case c.Contains != "":
		return subject, errWrongBody
	}
	if response.StatusCode >= http.StatusMultipleChoices {
		return subject, errEmpty
	}
	if response.StatusCode == http.StatusOK {
		seen.body = Filled
		if len(body) == 0 {
			seen.body = Blank
		}
	}
	return subject, nil
}

// Request sends the request of an HTTP check on a new connection, as a new client would. It uses no
// proxy and follows no redirect. The connection ends with ctx at the latest.
func Request(ctx context.Context, c cluster.Check) (*http.Response, error) {
	u, err := c.URL()
	if err != nil {
		return nil, err
	}
	request := (&http.Request{Method: http.MethodGet, URL: u, Host: c.Host, Header: http.Header{"User-Agent": {"ha-check"}}}).WithContext(ctx)
	config, err := tlsConfig(c, (&url.URL{Host: cmp.Or(c.Host, u.Host)}).Hostname())
	if err != nil {
		return nil, fmt.Errorf("failed: %w", err)
	}
	// The transport dials under a context of its own, which would outlive the probe.
	dial := func(_ context.Context, network, address string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, network, address)
		if err == nil {
			context.AfterFunc(ctx, func() { conn.Close() })
		}
		return conn, err
	}
	transport := &http.Transport{DialContext: dial, TLSClientConfig: config, DisableKeepAlives: true, MaxResponseHeaderBytes: maxBody}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return nil, networkError(err)
	}
	return response, nil
}

// networkError leaves out the ports of the connection, and whatever the server has sent.
func networkError(err error) error {
	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		return fmt.Errorf("failed: %w", errno)
	}
	if invalid, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return fmt.Errorf("failed: %.150q", invalid.Err.Error())
	}
	if _, ok := errors.AsType[*net.DNSError](err); ok {
		return errors.New("failed: the host name does not resolve")
	}
	if errors.Is(err, context.DeadlineExceeded) {
		return err
	}
	return errIncomplete
}

func connect(ctx context.Context, c cluster.Check) (subject string, err error) {
	address, err := c.Address()
	if err != nil {
		return "the address", fmt.Errorf("is not valid: %w", err)
	}
	subject = "a connection to " + address
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return subject, networkError(err)
	}
	conn.Close()
	return subject, nil
}

func runCommand(ctx context.Context, c cluster.Check, seen *outcome) (subject string, err error) {
	out := &spawn.Tail{Limit: maxOutput}
	job, err := awaitJobOf(ctx, c)
	if err == nil {
		job.Stdout, job.Stderr = out, out
		err = spawn.Run(ctx, job)
	}
	if err != nil {
		seen.output = strings.TrimSpace(string(out.Bytes()))
	}
	return programOf(c.Command), commandError(err)
}

func programOf(command string) string {
	if words, _ := settings.Words(command); len(words) > 0 {
		return filepath.Base(words[0])
	}
	return "its command"
}

// commandError words how a command has failed, to follow the name of its program.
func commandError(err error) error {
	exit, ran := errors.AsType[*exec.ExitError](err)
	switch {
	case ran && exit.Exited():
		return fmt.Errorf("exited with %d", exit.ExitCode())
	case ran:
		return fmt.Errorf("ended by %v", exit)
	case err != nil:
		return fmt.Errorf("cannot be run: %w", err)
	}
	return nil
}

// awaitJobOf repeats jobOf while the host lacks the resources to look up the user.
func awaitJobOf(ctx context.Context, c cluster.Check) (job spawn.Job, err error) {
	err = spawn.Retry(ctx, func() error {
		job, err = jobOf(c)
		return err
	})
	return job, err
}

// jobOf prepares the command of a check.
func jobOf(c cluster.Check) (spawn.Job, error) {
	words, err := settings.Words(c.Command)
	if err != nil || len(words) == 0 {
		return spawn.Job{}, errors.New("it names no program")
	}
	name, group, _ := strings.Cut(c.User, ":")
	account, err := spawn.LookUpAccount(name, group)
	if err != nil {
		return spawn.Job{}, err
	}
	env := append([]string{"PATH=" + os.Getenv("PATH")}, account.Environment...)
	return spawn.Job{Args: words, Env: env, Dir: "/", Credential: account.Credential}, nil
}
