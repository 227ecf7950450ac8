package conf

import (
	"fmt"
	"strings"

	"linuxha/internal/cluster/builtin"
)

const limitMark = "# written by ha, for the recovery of a backup\n"

// WithLimits adds the values of builtin.PostgresLimits, in that order, to the data directory's ServerFile.
// Their width is fixed, because a running pg_rewind or backup copies a file at its earlier size.
func WithLimits(own string, values []string) string {
	var b strings.Builder
	for line := range strings.Lines(own) {
		if !strings.HasSuffix(line, limitMark) {
			b.WriteString(strings.TrimSuffix(line, "\n") + "\n")
		}
	}
	for i, name := range builtin.PostgresLimits {
		fmt.Fprintf(&b, "%s = %-10s %s", name, values[i], limitMark)
	}
	return b.String()
}
