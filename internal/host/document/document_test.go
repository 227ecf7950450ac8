package document

import (
	"bytes"
	"compress/gzip"
	"io"
	"strings"
	"testing"

	"github.com/ulikunitz/xz"
	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
)

func encoded(t *testing.T, e encoding.Encoding, text string) string {
	t.Helper()
	out, err := e.NewEncoder().String(text)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

func packed(t *testing.T, open func(io.Writer) (io.WriteCloser, error), text string) string {
	t.Helper()
	var out bytes.Buffer
	w, err := open(&out)
	if err == nil {
		_, err = io.WriteString(w, text)
	}
	if err == nil {
		err = w.Close()
	}
	if err != nil {
		t.Fatal(err)
	}
	return out.String()
}

// bzipped is "café\n" as bzip2 writes it, which Go can only read.
const bzipped = "\x42\x5a\x68\x39\x31\x41\x59\x26\x53\x59\xaa\x6d\x34\x45\x00\x00\x01\x41\x14\x00\x10\x29\x00\x00\x20\x08\x00\x20\x00\x21\x80\x0c\x02\xc7\x36\xe2\xee\x48\xa7\x0a\x12\x15\x4d\xa6\x88\xa0"

func TestRead(t *testing.T) {
	const text = "café\nthé\n"
	const xml = `<?xml version="1.0" encoding="ISO-8859-1" standalone="yes"?><a b="é"/>` + "\n"
	const blanked = `<?xml version="1.0"                       standalone="yes"?><a b="é"/>` + "\n"
	tests := []struct{ name, in, want string }{
		{"plain", text, text},
		{"Windows line ends", "a\r\nb\r\n", "a\r\nb\r\n"},
		{"old Mac line ends", "# a\rb\r", "# a\nb\n"},
		{"byte-order mark", "\ufeff" + text, text},
		{"UTF-16", encoded(t, unicode.UTF16(unicode.LittleEndian, unicode.ExpectBOM), text), text},
		{"UTF-16, big end first", encoded(t, unicode.UTF16(unicode.BigEndian, unicode.ExpectBOM), text), text},
		{"UTF-16 without mark", encoded(t, unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM), text), text},
		{"UTF-16, big end first, without mark", encoded(t, unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM), text), text},
		{"declared Latin-1", encoded(t, charmap.ISO8859_1, xml), blanked},
		{"UTF-16 with a declaration", encoded(t, unicode.UTF16(unicode.LittleEndian, unicode.ExpectBOM), xml), blanked},
		{"gzip", packed(t, func(w io.Writer) (io.WriteCloser, error) { return gzip.NewWriter(w), nil }, text), text},
		{"xz", packed(t, func(w io.Writer) (io.WriteCloser, error) { return xz.NewWriter(w) }, text), text},
		{"bzip2", bzipped, "café\n"},
		{"xz of UTF-16", packed(t, func(w io.Writer) (io.WriteCloser, error) { return xz.NewWriter(w) },
			encoded(t, unicode.UTF16(unicode.LittleEndian, unicode.ExpectBOM), text)), text},
		{"empty", "", ""},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			got, err := Read(strings.NewReader(tt.in), 1000)
			if err != nil || got != tt.want {
				t.Errorf("got %q, %v; want %q", got, err, tt.want)
			}
		})
	}
}

func TestReadRefuses(t *testing.T) {
	long := strings.Repeat("a", 2000)
	tests := []struct{ name, in, want string }{
		{"too long", long, "more than 1000 bytes"},
		{"too long once unpacked", packed(t, func(w io.Writer) (io.WriteCloser, error) { return gzip.NewWriter(w), nil }, long), "unpack gzip: more than 1000 bytes"},
		{"cut off", packed(t, func(w io.Writer) (io.WriteCloser, error) { return xz.NewWriter(w) }, long)[:40], "unpack xz"},
		{"unknown encoding", `<?xml version="1.0" encoding="EBCDIC-X"?><a/>`, `"EBCDIC-X" is not supported`},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			if got, err := Read(strings.NewReader(tt.in), 1000); err == nil || !strings.Contains(err.Error(), tt.want) {
				t.Errorf("got %q, %v; want %q", got, err, tt.want)
			}
		})
	}
}
