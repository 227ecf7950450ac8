package alert

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"
	"unicode"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/view/health"
	"linuxha/internal/view/redact"
)

// Kinds of messages that never are in the outbox.
const (
	kindTest   cluster.NoticeKind = "test"
	kindDigest cluster.NoticeKind = "digest"
)

// message is a notice on its way, and the body of a webhook.
type message struct {
	ID      string `json:"id"`                // the same whoever sends it, and however often
	Trouble string `json:"trouble,omitempty"` // of a resolved or repeated one: the id of the message that began it
	Cluster string `json:"cluster"`
	Service string `json:"service,omitempty"` // the name of the service that Object belongs to
	Text    string `json:"text"`              // the member that chat services show
	cluster.Notice
	Messages []message `json:"messages,omitempty"` // of a digest
}

// compose makes one message of notices: a digest if they are several.
func compose(name string, notices ...*cluster.Notice) message {
	m := message{Cluster: name, Notice: *notices[0]}
	m.To = "" // only the outbox needs it
	if len(notices) > 1 {
		last := notices[len(notices)-1]
		m.Notice = cluster.Notice{
			Number: last.Number, Time: last.Time, Kind: kindDigest, Code: "digest", Severity: "info",
			Summary: fmt.Sprintf("%d messages, the first: %s", len(notices), m.Summary),
		}
		for _, n := range notices {
			m.Messages = append(m.Messages, compose(name, n))
			if m.Severity != "error" && n.Severity != "info" && n.Kind != cluster.NoticeResolved {
				m.Severity = n.Severity
			}
		}
	}
	id := func(number uint64, t time.Time) string {
		sum := sha256.Sum256(fmt.Appendln(nil, name, m.Code, m.Object, number, t.UnixNano()))
		return fmt.Sprintf("%x", sum[:12])
	}
	word := m.Severity
	if m.Kind == cluster.NoticeResolved {
		word = "resolved"
	}
	if m.Kind == cluster.NoticeResolved || !m.Since.IsZero() {
		m.Trouble = id(m.Resolves, m.Since)
	}
	m.ID, m.Text = id(m.Number, m.Time), oneLine(fmt.Sprintf("[%s] %s: %s", name, strings.ToUpper(word), m.Summary))
	if m.SeenFrom != "" && m.Kind != cluster.NoticeResolved {
		m.Text, m.Summary = withCaveat(m.Text), withCaveat(m.Summary)
	}
	return m
}

// withCaveat completes the text of a node without quorum. It is added last, so that no limit cuts it off.
func withCaveat(text string) string {
	return strings.TrimSuffix(text, ".") + ". " + health.MayBeServing
}

// nameServices fills in the service of a message, and of those in a digest.
func (m *message) nameServices(state *cluster.State) {
	resource, _, _ := strings.Cut(m.Object, "@") // the object of a database's copy is NAME@NODE
	if m.Kind == cluster.NoticeService {
		m.Service = m.Object
	} else if named := cluster.NamedServiceOf(state, resource); named != nil && m.Object != m.Node {
		m.Service = named.Name
	}
	for i := range m.Messages {
		m.Messages[i].nameServices(state)
	}
}

// runbook returns the runbook that a message names, or "". The end of a problem needs none.
func (m message) runbook() string {
	if m.Kind == cluster.NoticeResolved {
		return ""
	}
	return m.Details[health.RunbookDetail]
}

// parts returns the messages of a digest, or m itself.
func (m message) parts() []message {
	if m.Kind == kindDigest {
		return m.Messages
	}
	return []message{m}
}

// oneLine makes what agents and servers have said fit for a subject or a status.
func oneLine(text string) string {
	const most = 300
	line := []rune(strings.Join(strings.FieldsFunc(text, func(r rune) bool { return unicode.IsSpace(r) || unicode.IsControl(r) }), " "))
	if len(line) > most {
		return string(line[:most]) + "..."
	}
	return string(line)
}

// finalError is a failure after which the message is not tried again.
type finalError struct{ error }

// send hands notices to a destination's agent, as one message. Its errors hold no secret.
func (d *Dispatcher) send(ctx context.Context, state *cluster.State, to cluster.Destination, notices ...*cluster.Notice) error {
	now := state.Config.At(time.Now())
	options := now.Alert(to)
	params, err := now.AlertParams(to, d.ReadFile)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, options.Timeout)
	defer cancel()
	// A mailbox or a chat is trusted no more than a viewer.
	notices = redact.Copy(redact.New(d.Node.AgentMetadata, &state.Config, state.Members), notices)
	m, recipient := compose(state.Config.Name, notices...), to.Recipient.Value
	m.nameServices(state)
	switch to.Alert.Path {
	case cluster.AlertMail:
		err = sendMail(ctx, recipient, params, m)
	case cluster.AlertWebhook:
		err = post(ctx, recipient, params, m.ID, m)
	case cluster.Alertmanager:
		_, local := d.Node.State()
		err = postAlerts(ctx, recipient, params, m, local.Quorate)
	case cluster.AlertSlack:
		err = postSlack(ctx, recipient, params, m)
	case cluster.AlertTeams:
		err = postTeams(ctx, recipient, params, m)
	case cluster.AlertDiscord:
		err = postDiscord(ctx, recipient, params, m)
	case cluster.AlertPagerDuty:
		err = postPagerDuty(ctx, recipient, params, m)
	default:
		err = runScript(ctx, to.Alert.Path, scriptEnvironment(ctx, d.Tools, recipient, params, options, m))
	}
	if err == nil {
		return nil
	}
	text := strings.ReplaceAll(err.Error(), recipient, to.Alert.Shown(recipient))
	for name, value := range params {
		if value != "" && cluster.SecretName(name) {
			text = strings.ReplaceAll(text, value, cluster.HiddenValue)
		}
	}
	if ctx.Err() == context.DeadlineExceeded {
		text = fmt.Sprintf("timed out after %s", options.Timeout)
	}
	if _, final := errors.AsType[finalError](err); final {
		return finalError{errors.New(oneLine(text))}
	}
	if busy, is := errors.AsType[busyError](err); is {
		return busyError{errors.New(oneLine(text)), busy.pause}
	}
	return errors.New(oneLine(text))
}

// trust says whose certificates are accepted: those signed by ca_file, else by the host's authorities.
func trust(params settings.Values) (*tls.Config, error) {
	path := params["ca_file"]
	if path == "" {
		return &tls.Config{}, nil
	}
	pem, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("ca_file: %w", err)
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(pem) {
		return nil, fmt.Errorf("ca_file: %s holds no certificate in PEM form", path)
	}
	return &tls.Config{RootCAs: roots}, nil
}
