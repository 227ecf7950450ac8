package install

import (
	"strings"
	"testing"

	"linuxha/internal/config"
)

func TestMarkdownBecomesAManualPage(t *testing.T) {
	reference := "# Title\n\n## Options (block `cluster`)\n\nSee [quorum](../concepts/quorum.md#voters), or [below](#rules).\n\n" +
		"| name | default | meaning |\n|---|---|---|\n| `no-quorum` | stop | What happens.<br>**stop**: all stop |\n\n```\n.a | b\n```\n"
	want := `.SH OPTIONS (BLOCK CLUSTER)
.PP
See quorum (concepts/quorum.md), or below.
.TP
\fBno\-quorum\fR
(default: stop)
.br
What happens.
.br
\fBstop\fR: all stop
.PP
.nf
\&.a | b
.fi
.SH SEE ALSO
`
	if page := configurationManual(reference, "1"); !strings.Contains(page, want) {
		t.Errorf("got:\n%s\nwant it to contain:\n%s", page, want)
	}
}

// The converter knows only the Markdown that the reference has used so far.
func TestNoMarkdownIsLeftInTheConfigurationPage(t *testing.T) {
	for line := range strings.Lines(configurationManual(config.Reference(), "1")) {
		hasMarkup := strings.Contains(line, `\(ga`) || strings.Contains(line, "](") || strings.Contains(line, "<br")
		if hasMarkup || strings.HasPrefix(line, "#") || strings.HasPrefix(line, "|") {
			t.Error(line)
		}
	}
}
