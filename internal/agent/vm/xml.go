package vm

import (
	"encoding/xml"
	"io"
	"slices"
	"strings"
)

// element is a part of a definition. Edits keep the rest of the text as it is, since encoding/xml
// would not preserve its namespace prefixes.
type element struct {
	xml.StartElement
	text  string // all of it
	inner string
}

// replaceElements replaces each element at a path, such as "domain/devices/disk".
func replaceElements(text, path string, replace func(element) string) (string, error) {
	var out strings.Builder
	var open []string
	var copied int64
	for d := xml.NewDecoder(strings.NewReader(text)); ; {
		from := d.InputOffset()
		token, err := d.Token()
		if err == io.EOF {
			return out.String() + text[copied:], nil
		} else if err != nil {
			return "", err
		}
		switch t := token.(type) {
		case xml.EndElement:
			open = open[:len(open)-1]
		case xml.StartElement:
			if strings.Join(append(open, t.Name.Local), "/") != path {
				open = append(open, t.Name.Local)
				continue
			}
			var content struct {
				Inner string `xml:",innerxml"`
			}
			if err := d.DecodeElement(&content, &t); err != nil {
				return "", err
			}
			out.WriteString(text[copied:from])
			copied = d.InputOffset()
			out.WriteString(replace(element{t, text[from:copied], content.Inner}))
		}
	}
}

func (e element) attribute(name string) string {
	if i := slices.IndexFunc(e.Attr, func(a xml.Attr) bool { return a.Name.Local == name }); i >= 0 {
		return e.Attr[i].Value
	}
	return ""
}

// with returns the text of the element with an attribute set.
func (e element) with(name, value string) string {
	others := slices.DeleteFunc(slices.Clone(e.Attr), func(a xml.Attr) bool { return a.Name.Local == name })
	var out strings.Builder
	out.WriteString("<" + e.Name.Local)
	for _, a := range append(others, xml.Attr{Name: xml.Name{Local: name}, Value: value}) {
		out.WriteString(" " + a.Name.Local + `="`)
		xml.EscapeText(&out, []byte(a.Value))
		out.WriteString(`"`)
	}
	return out.String() + ">" + e.inner + "</" + e.Name.Local + ">"
}
