package alert

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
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

	"linuxha/internal/cluster"
	"linuxha/internal/settings"
)

// sendMail hands a message to a mail server.
func sendMail(ctx context.Context, to string, params settings.Values, m message) error {
	self, err := os.Hostname()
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
	header("Subject", strings.ReplaceAll(mime.QEncoding.Encode("utf-8", m.Text), "?= =?", "?=\r\n =?"))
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
		fmt.Fprintln(body)
	}
	body.Close()
	return b.Bytes()
}
