package document

import (
	"bytes"
	"fmt"
	"regexp"
	"strings"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
)

// decode turns text in any encoding that it names, or shows by its first bytes,
// into UTF-8 without a byte-order mark.
func decode(data []byte) (string, error) {
	from := wide(data)
	if from == nil {
		var err error
		if from, err = declared(data); err != nil {
			return "", err
		}
	}
	if from != nil {
		var err error
		if data, err = from.NewDecoder().Bytes(data); err != nil {
			return "", fmt.Errorf("read it as %v: %w", from, err)
		}
	}
	data = bytes.TrimPrefix(data, []byte("\ufeff"))
	if from != nil {
		forgetDeclaration(data)
	}
	if !bytes.Contains(data, []byte("\n")) {
		// Only old Mac files end their lines with "\r" alone.
		data = bytes.ReplaceAll(data, []byte("\r"), []byte("\n"))
	}
	return asString(data), nil
}

// wide returns the form of UTF-16 that data is in, nil if it is in none. It goes by
// the byte-order mark, or else by the zero bytes that Latin letters have in it.
func wide(data []byte) encoding.Encoding {
	if bytes.HasPrefix(data, []byte{0xff, 0xfe}) || bytes.HasPrefix(data, []byte{0xfe, 0xff}) {
		return unicode.UTF16(unicode.LittleEndian, unicode.UseBOM)
	}
	head := data[:min(len(data), 64)&^1]
	var zeros [2]int // at even and at odd places
	for i, b := range head {
		if b == 0 {
			zeros[i%2]++
		}
	}
	switch {
	case zeros[0] == 0 && zeros[1] > len(head)/4:
		return unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM)
	case zeros[1] == 0 && zeros[0] > len(head)/4:
		return unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM)
	}
	return nil
}

// declaration finds encoding="NAME" in an XML declaration at the beginning, and NAME in it.
var declaration = regexp.MustCompile(`^<\?xml[^>]*?(\sencoding\s*=\s*["']([^"'>]*)["'])`)

// declared returns the encoding that an XML declaration names, nil if it is UTF-8
// or there is none.
func declared(data []byte) (encoding.Encoding, error) {
	if found := declaration.FindSubmatch(data); found != nil {
		return named(string(found[2]))
	}
	return nil, nil
}

// forgetDeclaration blanks out the encoding that an XML declaration names, since the
// text is not in it any more. Every place in the text stays where it was.
func forgetDeclaration(data []byte) {
	if found := declaration.FindSubmatchIndex(data); found != nil {
		copy(data[found[2]:found[3]], bytes.Repeat([]byte(" "), found[3]-found[2]))
	}
}

// named returns the encoding of a name, nil for UTF-8.
func named(name string) (encoding.Encoding, error) {
	wanted := plain(name)
	switch wanted {
	case "utf8", "usascii", "ascii":
		return nil, nil
	case "latin1":
		wanted = "iso88591"
	case "cp1252":
		wanted = "windows1252"
	}
	for _, e := range charmap.All {
		if m, ok := e.(*charmap.Charmap); ok && plain(m.String()) == wanted {
			return m, nil
		}
	}
	return nil, fmt.Errorf("its encoding %q is not supported: save it as UTF-8", name)
}

// plain drops what encodings are spelled with or without: "ISO-8859-1", "iso8859_1".
func plain(name string) string {
	return strings.Map(func(r rune) rune {
		if strings.ContainsRune("-_ ", r) {
			return -1
		}
		return r
	}, strings.ToLower(name))
}
