package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"linuxha/internal/api"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/settings"
)

// deadlineHelp ends the help of each command that has --for.
const deadlineHelp = "With --for it ends by itself. The cluster keeps that deadline, whatever becomes of this terminal, this host or the leader.\n" +
	"Repeat the command to set another deadline, or without --for to have none."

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
	d, err := time.ParseDuration(text)
	if days, ok := strings.CutSuffix(text, "d"); ok && strings.Trim(days, "0123456789") == "" {
		d, err = time.ParseDuration(days + "h")
		d = 24 * min(d, cluster.MaxDeadline)
	}
	if err != nil || d < time.Second || d > cluster.MaxDeadline {
		return errors.New("write a time from 1s to 366d, such as 30m or 2h")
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

// setHold begins a hold, for a while or (0) for good, or ends it. It returns the deadline, nil
// if there is none. Adjust, if given, changes the configuration further.
func setHold(ctx context.Context, h cluster.Hold, on bool, lasts time.Duration, adjust func(*cluster.Config) error) (*time.Time, error) {
	err := changeConfig(ctx, func(c *cluster.ConfigChange) error {
		until, err := deadlineOf(ctx, h)
		if err != nil {
			return err
		}
		if on && (lasts > 0 || until != nil) {
			c.Deadline = &cluster.DeadlineChange{Hold: h, For: lasts}
		}
		config.SetHold(&c.Config, h, on)
		if c.Config.Has(h) != on {
			return fmt.Errorf("another block of the configuration decides on %s: change that with 'ha config edit'", h)
		}
		if adjust != nil {
			return adjust(&c.Config)
		}
		return nil
	})
	if err != nil || lasts == 0 {
		return nil, err
	}
	return deadlineOf(ctx, h)
}

func deadlineOf(ctx context.Context, h cluster.Hold) (*time.Time, error) {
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

// dropTimed takes the holds that have a deadline out of a configuration that is to be kept:
// applied another day, it would bring them back for good.
func dropTimed(cfg *cluster.Config, s *api.Status) {
	for _, h := range s.Holds {
		if !h.Until.IsZero() {
			config.SetHold(cfg, h.Hold, false)
		}
	}
}
