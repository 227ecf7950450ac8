package install

import (
	"fmt"
	"path"
	"regexp"
	"strings"
)

// configurationPage is the name of the manual page for the configuration language.
const configurationPage = "ha-cluster.hcl"

var (
	markdownLink = regexp.MustCompile(`\[([^\]]+)\]\(([^)]+)\)`)
	markdownCode = regexp.MustCompile("`([^`]+)`")
	markdownBold = regexp.MustCompile(`\*\*([^*]+)\*\*`)
)

// configurationManual converts the generated reference of the configuration to man(7). It knows only
// the Markdown of that text: headings, paragraphs, fenced code and tables.
func configurationManual(reference, version string) string {
	p := &page{}
	fmt.Fprintf(p, ".TH %s 5 \"\" \"ha %s\" \"Linux-HA\"\n.nh\n.ad l\n", strings.ToUpper(configurationPage), version)
	fmt.Fprintf(p, ".SH NAME\n%s \\- the configuration of a Linux-HA cluster\n", configurationPage)
	p.section("DESCRIPTION")
	p.prose("The cluster stores its configuration, and all nodes share it. Read it with 'ha config show', and change it with " +
		"'ha config edit', 'ha config set' or 'ha apply FILE'. 'ha agent show AGENT' lists the parameters of an agent.")
	for lines := strings.Split(reference, "\n"); len(lines) > 0; {
		lines = lines[p.markdownBlock(lines):]
	}
	p.section("SEE ALSO")
	p.prose("ha(8), ha-apply(8), ha-config(8), ha-agent(8), and the manual in /usr/share/doc/linux-ha")
	return p.String()
}

// markdownBlock converts the block with which lines begin, and returns its number of lines.
func (p *page) markdownBlock(lines []string) int {
	extent := func(continues func(string) bool) int {
		n := 1
		for n < len(lines) && continues(lines[n]) {
			n++
		}
		return n
	}
	switch first := lines[0]; {
	case first == "", strings.HasPrefix(first, "# "), strings.HasPrefix(first, "Generated from"):
	case strings.HasPrefix(first, "## "):
		p.section(literal(strings.ToUpper(strings.ReplaceAll(first[3:], "`", ""))))
	case strings.HasPrefix(first, "### "):
		fmt.Fprintf(p, ".SS %s\n", literal(strings.ReplaceAll(first[4:], "`", "")))
	case strings.HasPrefix(first, "```"):
		n := extent(func(line string) bool { return line != "```" })
		p.WriteString(".PP\n")
		p.verbatim(strings.Join(lines[1:n], "\n"))
		return min(n+1, len(lines))
	case strings.HasPrefix(first, "|"):
		n := extent(func(line string) bool { return strings.HasPrefix(line, "|") })
		p.markdownTable(lines[:n])
		return n
	default:
		n := extent(func(line string) bool { return line != "" })
		fmt.Fprintf(p, ".PP\n%s\n", inline(strings.Join(lines[:n], "\n")))
		return n
	}
	return 1
}

// markdownTable makes an item of each row, because the last column is too wide for a terminal's table.
func (p *page) markdownTable(lines []string) {
	headings := cells(lines[0])
	for _, line := range lines[2:] {
		row := cells(line)
		fmt.Fprintf(p, ".TP\n%s\n", inline(row[0]))
		last := len(row) - 1
		var details []string
		for i := 1; i < last; i++ {
			if row[i] != "" {
				details = append(details, headings[i]+": "+row[i])
			}
		}
		if len(details) > 0 {
			fmt.Fprintf(p, "%s\n.br\n", inline("("+strings.Join(details, "; ")+")"))
		}
		if row[last] != "" {
			fmt.Fprintln(p, inline(row[last]))
		}
	}
}

func cells(line string) []string {
	line = strings.TrimSuffix(strings.TrimPrefix(line, "|"), "|")
	all := strings.Split(line, "|")
	for i := range all {
		all[i] = strings.TrimSpace(all[i])
	}
	return all
}

// inline converts links, code, bold text and line breaks. A link to another page shows its path in the manual.
func inline(text string) string {
	text = markdownLink.ReplaceAllStringFunc(text, func(link string) string {
		parts := markdownLink.FindStringSubmatch(link)
		file, _, _ := strings.Cut(parts[2], "#")
		if file == "" {
			return parts[1]
		}
		return parts[1] + " (" + path.Join("reference", file) + ")"
	})
	// Control characters mark the fonts, because literal escapes both backticks and backslashes.
	text = markdownCode.ReplaceAllString(text, "\x01$1\x02")
	text = markdownBold.ReplaceAllString(text, "\x01$1\x02")
	text = literal(strings.ReplaceAll(text, "<br>", "\n\x03\n"))
	return strings.NewReplacer("\x01", `\fB`, "\x02", `\fR`, "\x03", ".br").Replace(text)
}
