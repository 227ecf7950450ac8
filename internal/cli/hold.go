package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/config"
)

// deadlineHelp ends the help of each command that has --for.
const deadlineHelp = `With --for it ends automatically, even if this terminal, this host or the leader fails. Repeat the
command to change the deadline, or without --for to remove it.`

// period is the value of a flag that sets a deadline. It is never 0 once it is given: a
// script's mistake must not turn "for a while" into "for good".
type period time.Duration

func (p *period) Type() string { return "time" }

func (p *period) String() string {
	if *p == 0 {
		return ""
	}
	return settings.DurationText(time.Duration(*p))
}

func (p *period) Set(text string) error {
	d, err := parseDays(text)
	if err != nil || d < time.Second || d > cluster.MaxDeadline {
		return errors.New("use a duration from 1s to 366d, such as 30m or 2h")
	}
	*p = period(d)
	return nil
}

func addPeriod(cmd *cobra.Command, name, meaning string) *time.Duration {
	d := new(time.Duration)
	cmd.Flags().Var((*period)(d), name, meaning)
	return d
}

// addFor gives a command that begins a hold its --for flag.
func addFor(cmd *cobra.Command, begins bool) *time.Duration {
	if !begins {
		return new(time.Duration)
	}
	cmd.Long = cmp.Or(cmd.Long, cmd.Short+".") + "\n\n" + deadlineHelp
	return addPeriod(cmd, "for", "end it after this time, such as 30m, 2h or 7d")
}

// deadlineOf returns when a hold ends that was just given a duration; nil if that was 0.
func deadlineOf(ctx context.Context, h cluster.Hold, lasts time.Duration) (*time.Time, error) {
	if lasts == 0 {
		return nil, nil
	}
	s, err := connect().Status(ctx)
	if err != nil {
		return nil, err
	}
	for _, d := range s.Holds {
		if d.Kind == h.Kind && d.Resource == h.Resource && strings.EqualFold(d.Node, h.Node) && !d.Until.IsZero() {
			return &d.Until, nil
		}
	}
	return nil, nil
}

// lasting says until when a hold lasts.
func lasting(h cluster.Hold, until *time.Time) string {
	if until == nil {
		return fmt.Sprintf("until '%s'", h.Undo())
	}
	return fmt.Sprintf("until %s, or '%s'", until.Local().Format(time.DateTime), h.Undo())
}

// deadlineText is lasting for a message that mentions only a deadline.
func deadlineText(h cluster.Hold, until *time.Time) string {
	if until == nil {
		return ""
	}
	return " " + lasting(h, until)
}

// dropTimed takes the holds that have a deadline out of a configuration that is to be kept:
// applied another day, it would bring them back for good.
func dropTimed(cfg *cluster.Config, s *client.Status) {
	for _, h := range s.Holds {
		if !h.Until.IsZero() {
			config.SetHold(cfg, h.Hold, false)
		}
	}
}
