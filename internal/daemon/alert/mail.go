package alert

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/base64"
	"errors"
	"fmt"
	"mime"
	"mime/quotedprintable"
	"net"
	"net/smtp"
	"net/textproto"
	"net/url"
	"os"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// sendMail hands a message to a mail server.
func sendMail(ctx context.Context, to string, params settings.Values, m message) error {
	self, err := mailName(ctx, params)
	if err != nil {
		return err
	}
	server := url.URL{Host: cmp.Or(params["server"], "localhost")}
	host, port := server.Hostname(), cmp.Or(server.Port(), "25")
	mode := params["tls"]
	switch {
	case mode == "implicit", mode == "" && port == "465":
		mode, port = "implicit", cmp.Or(server.Port(), "465")
	case mode == "" && (host == "localhost" || net.ParseIP(host).IsLoopback()):
		mode = "none"
	}
	trusted, err := trust(params)
	if err != nil {
		return err
	}
	trusted.ServerName = host
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", net.JoinHostPort(host, port))
	if err != nil {
		return err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	line := conn
	if mode == "implicit" {
		line = tls.Client(conn, trusted)
	}
	c, err := smtp.NewClient(line, host)
	if err != nil {
		return err
	}
	if err := c.Hello(self); err != nil {
		return err
	}
	if mode != "implicit" && mode != "none" {
		if offered, _ := c.Extension("STARTTLS"); !offered {
			return fmt.Errorf(`%s does not offer STARTTLS; to send in the clear, set the parameter tls = "none"`, host)
		}
		if err := c.StartTLS(trusted); err != nil {
			return err
		}
	}
	if user := params["user"]; user != "" {
		auth := smtp.PlainAuth("", user, params["password"], host)
		if _, offered := c.Extension("AUTH"); !slices.Contains(strings.Fields(offered), "PLAIN") {
			auth = &login{auth, []string{user, params["password"]}}
		}
		if err := c.Auth(auth); err != nil {
			return fmt.Errorf("log in as %s: %w", user, err)
		}
	}
	return submit(c, cmp.Or(params["from"], "ha@"+self), to, m)
}

// mailName is this host's name for EHLO and the default sender. It is fully qualified
// (RFC 5321 2.3.5) if the resolver knows such a name.
func mailName(ctx context.Context, params settings.Values) (string, error) {
	if name := params["ehlo"]; name != "" {
		return name, nil
	}
	name, err := os.Hostname()
	if err != nil || strings.Contains(name, ".") {
		return name, err
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second) // an alert must not wait for a failed name server
	defer cancel()
	if full, _ := net.DefaultResolver.LookupCNAME(ctx, name); strings.HasPrefix(full, name+".") {
		return strings.TrimSuffix(full, "."), nil
	}
	return name, nil
}

// login is the mechanism LOGIN, the only one with a password that Microsoft's servers offer.
type login struct {
	plain   smtp.Auth // refuses a connection that is not fit for a password
	answers []string
}

func (l *login) Start(server *smtp.ServerInfo) (string, []byte, error) {
	_, _, err := l.plain.Start(server)
	return "LOGIN", nil, err
}

func (l *login) Next(_ []byte, more bool) (answer []byte, err error) {
	switch {
	case !more:
	case len(l.answers) == 0:
		err = errors.New("the server asks for more than a name and a password")
	default:
		answer, l.answers = []byte(l.answers[0]), l.answers[1:]
	}
	return answer, err
}

func submit(c *smtp.Client, from, to string, m message) error {
	// Mail requests SMTPUTF8 whenever the server offers it.
	if offered, _ := c.Extension("SMTPUTF8"); !offered && utf8.RuneCountInString(from+to) != len(from+to) {
		return errors.New("the sender or recipient has a non-ASCII address, and the server does not offer SMTPUTF8")
	}
	if err := c.Mail(from); err != nil {
		return fmt.Errorf("sender %s: %w", from, err)
	}
	if err := c.Rcpt(to); err != nil {
		return fmt.Errorf("recipient <%s>: %w", to, err)
	}
	data, err := c.Data()
	if err != nil {
		return err
	}
	if _, err := data.Write(letter(from, to, m)); err != nil {
		return err
	}
	err = data.Close()
	if refusal, ok := errors.AsType[*textproto.Error](err); ok && refusal.Code >= 500 {
		return finalError{err} // this message must not block those behind it
	}
	if err == nil {
		c.Quit() // the server has the message, however this ends
	}
	return err
}

// letter writes a message as a mail. That of a resolved trouble answers the one that began it.
func letter(from, to string, m message) []byte {
	var b bytes.Buffer
	header := func(name, value string) { fmt.Fprintf(&b, "%s: %s\r\n", name, value) }
	id := func(id string) string { return "<" + id + "@ha.invalid>" }
	header("From", from)
	header("To", to)
	header("Subject", encodeSubject(m.Text))
	header("Date", m.Time.Format(time.RFC1123Z))
	header("Message-ID", id(m.ID))
	if m.Trouble != "" {
		header("In-Reply-To", id(m.Trouble))
		header("References", id(m.Trouble))
	}
	header("Auto-Submitted", "auto-generated")
	header("MIME-Version", "1.0")
	header("Content-Type", "text/plain; charset=utf-8")
	header("Content-Transfer-Encoding", "quoted-printable")
	b.WriteString("\r\n")
	body := quotedprintable.NewWriter(&b)
	for _, p := range m.parts() {
		state := p.Severity
		if p.Kind == cluster.NoticeResolved {
			state = fmt.Sprint("resolved after ", p.Time.Sub(p.Since).Round(time.Second))
		}
		fmt.Fprintf(body, "%s, cluster %s, %s:\n%s\n", p.Time.Local().Format(time.DateTime+" MST"), p.Cluster, state, p.Summary)
		if p.Hint != "" {
			fmt.Fprintf(body, "-> %s\n", p.Hint)
		}
		if p.runbook() != "" {
			fmt.Fprintf(body, "Runbook: %s\n", p.runbook())
		}
		fmt.Fprintln(body)
	}
	body.Close()
	return b.Bytes()
}

// encodeSubject keeps encoded lines within 76 characters (RFC 2047). Package mime leaves no room
// for the header's name.
func encodeSubject(text string) string {
	if mime.QEncoding.Encode("utf-8", text) == text {
		return text
	}
	const wordBytes = (76 - len("Subject: =?utf-8?b??=")) / 4 * 3
	var words []string
	for text = strings.ToValidUTF8(text, "?"); text != ""; {
		n := min(wordBytes, len(text))
		for n < len(text) && !utf8.RuneStart(text[n]) {
			n--
		}
		words, text = append(words, "=?utf-8?b?"+base64.StdEncoding.EncodeToString([]byte(text[:n]))+"?="), text[n:]
	}
	return strings.Join(words, "\r\n ")
}
