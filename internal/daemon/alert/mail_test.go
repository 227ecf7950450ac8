package alert

import (
	"io"
	"mime"
	"net"
	"strings"
	"testing"

	"linuxha/internal/cluster/settings"
)

func TestMailSubjectIsFolded(t *testing.T) {
	text := strings.Repeat("größer ", 30)
	encoded := encodeSubject(text)
	for line := range strings.SplitSeq("Subject: "+encoded, "\r\n") {
		if len(line) > 76 {
			t.Errorf("too long: %s", line)
		}
	}
	if got, err := new(mime.WordDecoder).DecodeHeader(encoded); got != text {
		t.Error(got, err)
	}
}

func TestMailToAServerWithoutUTF8(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer l.Close()
	heard := make(chan []byte, 1)
	go func() {
		if c, err := l.Accept(); err == nil {
			defer c.Close()
			io.WriteString(c, "220 mail\r\n250 mail\r\n500 no\r\n")
			all, _ := io.ReadAll(c)
			heard <- all
		}
	}()
	err = sendMail(t.Context(), "jörg@example.org", settings.Values{"server": l.Addr().String(), "ehlo": "a.example.org"}, message{})
	if err == nil || !strings.Contains(err.Error(), "SMTPUTF8") {
		t.Fatal(err)
	}
	if got := string(<-heard); got != "EHLO a.example.org\r\n" {
		t.Error(got)
	}
}
