package event

import (
	"fmt"

	"linuxha/internal/cluster"
)

// Refuse returns a Refusal with a formatted text.
func Refuse(kind cluster.RefusalKind, format string, args ...any) *Refusal {
	return &Refusal{Kind: kind, Text: fmt.Sprintf(format, args...)}
}
