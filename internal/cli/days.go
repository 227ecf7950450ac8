package cli

import (
	"strings"
	"time"

	"github.com/spf13/cobra"
)

// parseDays is time.ParseDuration, and also reads whole days, such as 7d.
func parseDays(text string) (time.Duration, error) {
	days, ok := strings.CutSuffix(text, "d")
	if !ok || strings.Trim(days, "0123456789") != "" {
		return time.ParseDuration(text)
	}
	const most = 100 * 365 * time.Hour // so that the product cannot overflow
	d, err := time.ParseDuration(days + "h")
	return 24 * min(d, most), err
}

// lifetime is the value of a flag for a duration that may be given in days.
type lifetime time.Duration

func (l *lifetime) Type() string { return "duration" }

func (l *lifetime) String() string {
	if *l == 0 {
		return "0"
	}
	return time.Duration(*l).String()
}

func (l *lifetime) Set(text string) error {
	d, err := parseDays(text)
	*l = lifetime(d)
	return err
}

func addLifetime(cmd *cobra.Command, name string, initial time.Duration, meaning string) *time.Duration {
	cmd.Flags().Var((*lifetime)(&initial), name, meaning)
	return &initial
}
