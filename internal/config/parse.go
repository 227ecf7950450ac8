package config

import (
	"bytes"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclparse"
)

func (s Source) isJSON() bool { return strings.HasSuffix(strings.ToLower(s.Name), ".json") }

// parse returns the body of a source that is within the bounds, or nil.
func (r *reader) parse(s Source) hcl.Body {
	if over := checkBounds(s); over != nil {
		r.diags = append(r.diags, over)
		return nil
	}
	f, diags := parse(hclparse.NewParser(), s)
	if r.diags = append(r.diags, diags...); f == nil || diags.HasErrors() {
		return nil
	}
	return f.Body
}

// parse reads the syntax of one source. Where it fails because of how the text was
// saved or copied, that is the error, and not what the parser stumbled over.
func parse(parser *hclparse.Parser, s Source) (*hcl.File, hcl.Diagnostics) {
	if s.isJSON() {
		if len(bytes.TrimSpace(s.Text)) == 0 {
			return nil, nil
		}
		f, diags := parser.ParseJSON(s.Text, s.Name)
		if d := unreadable(s); d != nil { // the JSON parser would let it pass
			return nil, hcl.Diagnostics{d}
		}
		if len(diags) > 1 {
			// The last one only says that, after the others, there is no object.
			diags = diags[:len(diags)-1]
		}
		return f, diags
	}
	f, diags := parser.ParseHCL(s.Text, s.Name)
	if diags.HasErrors() {
		if d := unreadable(s); d != nil {
			return nil, hcl.Diagnostics{d}
		}
		if d := unusualSpace(s, diags); d != nil {
			return nil, hcl.Diagnostics{d}
		}
	}
	return f, untilOpenString(diags)
}

// untilOpenString drops the errors after a missing quote, which makes the parser take all further
// strings for code and all further code for strings.
func untilOpenString(diags hcl.Diagnostics) hcl.Diagnostics {
	for i, d := range diags {
		if d.Summary == "Invalid multi-line string" {
			d.Summary = "a quote is missing in this line"
			d.Detail = "a string must end in its line; write a line break as \\n"
			return diags[:i+1]
		}
	}
	return diags
}

// unusualSpace explains an error at a character that only looks like a space. Strings and comments
// may contain such characters, so only the places of errors count.
func unusualSpace(s Source, diags hcl.Diagnostics) *hcl.Diagnostic {
	for _, d := range diags {
		if d.Subject == nil {
			continue
		}
		if r, _ := utf8.DecodeRune(d.Subject.SliceBytes(s.Text)); r != ' ' && unicode.Is(unicode.Zs, r) {
			return &hcl.Diagnostic{
				Severity: hcl.DiagError, Subject: d.Subject,
				Summary: fmt.Sprintf("this is a special space (%U), as in text copied from a web page", r), Detail: "replace each with a normal space",
			}
		}
	}
	return nil
}

// unreadable says where a text is not UTF-8, or has a terminal's control codes.
func unreadable(s Source) *hcl.Diagnostic {
	line, start := 1, 0
	for i := 0; i < len(s.Text); {
		r, size := utf8.DecodeRune(s.Text[i:])
		d := &hcl.Diagnostic{Severity: hcl.DiagError, Subject: &hcl.Range{
			Filename: s.Name,
			Start:    hcl.Pos{Line: line, Column: utf8.RuneCount(s.Text[start:i]) + 1, Byte: i},
		}}
		switch {
		case r == utf8.RuneError && size == 1:
			d.Summary, d.Detail = "this character is not valid UTF-8", "save the file with the encoding UTF-8"
			return d
		case r == '\x1b':
			d.Summary, d.Detail = "this is a terminal control code", "copy the text without colours"
			return d
		case r == '\n':
			line, start = line+1, i+1
		}
		i += size
	}
	return nil
}
