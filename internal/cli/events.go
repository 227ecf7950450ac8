package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/signal"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/host/cadence"
	"linuxha/internal/view/status"
)

func newEvents() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "events [SERVICE]",
		Short: "Show the event log, with the stages of each failover",
		Example: `  ha events                  the last 50
  ha events nginx            those of a service and its virtual IPs
  ha events --last 1000      the last 1000
  ha events --since 8h --node beta --resource site
  ha events --follow         keep printing new events`,
		Args: cobra.MaximumNArgs(1),
	}
	asJSON := addJSON(cmd)
	follow := cmd.Flags().BoolP("follow", "f", false, "keep printing new events")
	last := cmd.Flags().IntP("last", "n", 50, "number of past events to show")
	sinceText := cmd.Flags().String("since", "", "all events since a time (14:30, 2026-07-01, '2026-07-01 14:30'), or of the last 30m, 8h, 2d")
	after := cmd.Flags().Uint64("after", 0, "all events after this event number, to resume")
	node := cmd.Flags().String("node", "", "only events of this node")
	resource := cmd.Flags().String("resource", "", "only events of this resource")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *last < 0 {
			return usage("--last needs a number of events, not %d", *last)
		}
		since, err := parseSince(*sinceText, time.Now())
		if err != nil {
			return err
		}
		var next uint64
		if cmd.Flags().Changed("after") {
			next = *after + 1
		}
		all := (!since.IsZero() || next > 0) && !cmd.Flags().Changed("last")
		ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGINT, syscall.SIGTERM)
		defer stop()
		out := cmd.OutOrStdout()
		st := styleOf(out)
		now, err := connect().Status(ctx)
		if err != nil {
			return err
		}
		warnOfMissingHistory(cmd, now)
		chosen, err := chooseService(now, args)
		if err != nil {
			return err
		}
		services := servicesByResource(now)
		serviceOf := func(e *cluster.Event) string { return services[cluster.ConfiguredID(e.Resource)] }
		var noNode, noResource error
		of := &client.Resource{ID: *resource}
		if *node != "" {
			noNode = findNode(now, *node)
		}
		if *resource != "" {
			var found *client.Resource
			if found, noResource = findResource(now, *resource); found != nil {
				of = found
			}
		}
		ofNode := func(e *cluster.Event) bool { return *node == "" || e.Node == *node }
		ofResource := func(e *cluster.Event) bool {
			return *resource == "" || e.Resource != "" && contains(of, cluster.ConfiguredID(e.Resource))
		}
		wanted := func(e *cluster.Event) bool {
			ofService := chosen.name == "" || serviceOf(e) == chosen.name
			isSelected := ofNode(e) && ofResource(e) && ofService
			return e.Kind == client.Gap || isSelected && !e.Time.Before(since)
		}
		var past []*cluster.Event
		err = connect().Events(ctx, next, false, func(e *cluster.Event) error {
			if next == 0 && e.Number > 1 && !since.IsZero() && e.Time.After(since) {
				fmt.Fprintf(cmd.ErrOrStderr(), "events before %s are no longer stored\n", e.Time.Local().Format(time.DateTime))
			}
			if ofNode(e) { // what was removed is still known by its events
				noNode = nil
			}
			if ofResource(e) {
				noResource = nil
			}
			if next = e.Number + 1; wanted(e) {
				past = append(past, e)
			}
			return nil
		})
		if err := cmp.Or(err, noNode, noResource); err != nil {
			return err
		}
		show := func(e *cluster.Event) error {
			if *asJSON {
				return json.NewEncoder(out).Encode(e)
			}
			printEvent(out, st, e, cmp.Or(serviceOf(e), e.Kind))
			return nil
		}
		if !*asJSON { // programs resume by number
			placeStages(past)
		}
		for i, e := range past {
			if i >= len(past)-*last || all {
				if err := show(e); err != nil {
					return err
				}
			}
		}
		if !*follow {
			return nil
		}
		return goOn(ctx, cmd.ErrOrStderr(), func(written func(error) error) error {
			return connect().Events(ctx, next, true, func(e *cluster.Event) error {
				if next = e.Number + 1; !wanted(e) {
					return nil
				}
				return written(show(e))
			})
		})
	}
	return cmd
}

// warnOfMissingHistory says that nothing is recorded without quorum.
func warnOfMissingHistory(cmd *cobra.Command, s *client.Status) {
	if !s.Quorate {
		fmt.Fprintf(cmd.ErrOrStderr(), "%s has no quorum: the history since it lost quorum is missing\n", s.Node)
	}
}

// placeStages moves the stages of a failover that were recorded at its end back to their time.
func placeStages(events []*cluster.Event) {
	for i, e := range events {
		for ; e.Kind == "transition" && e.Stage != "" && i > 0 && events[i-1].Time.After(e.Time) && events[i-1].Stage != "lost"; i-- {
			events[i-1], events[i] = e, events[i-1]
		}
	}
}

// parseSince reads a local time, or a span before now. No limit is the zero time.
func parseSince(text string, now time.Time) (time.Time, error) {
	if span, err := time.ParseDuration(cmp.Or(text, "0")); err == nil {
		if span <= 0 {
			return time.Time{}, nil
		}
		return now.Add(-span), nil
	}
	if days, err := strconv.ParseUint(strings.TrimSuffix(text, "d"), 10, 16); err == nil && strings.HasSuffix(text, "d") {
		return now.AddDate(0, 0, -int(days)), nil
	}
	for _, layout := range []string{time.RFC3339, time.DateTime, "2006-01-02 15:04", time.DateOnly} {
		if t, err := time.ParseInLocation(layout, text, now.Location()); err == nil {
			return t, nil
		}
		if t, err := time.ParseInLocation(layout, now.Format(time.DateOnly)+" "+text, now.Location()); err == nil {
			if t.After(now) { // 23:00, typed in the morning
				t = t.AddDate(0, 0, -1)
			}
			return t, nil
		}
	}
	return time.Time{}, usage("--since needs a duration such as 30s, 8h or 2d, or a time such as 14:30 or '2026-07-01 14:30', not %q", text)
}

// goOnPause is the time between two attempts to reach a daemon that has ended.
const goOnPause = time.Second

// goOn follows something until ctx ends or it cannot be written, also when the daemon is
// restarted meanwhile. follow hands each result of writing to the function that it gets.
func goOn(ctx context.Context, messages io.Writer, follow func(written func(error) error) error) error {
	var failed error
	told := false
	written := func(err error) error {
		failed, told = err, false
		return err
	}
	for {
		err := follow(written)
		if failed != nil || ctx.Err() != nil {
			return failed
		}
		if r, is := errors.AsType[*client.Refusal](err); is && (r.Kind == client.RefusedUnknown || r.Kind == client.RefusedForbidden) {
			return err
		}
		if !told {
			fmt.Fprintln(messages, "ha: lost the connection to the daemon; reconnecting:", cmp.Or(err, io.EOF))
			told = true
		}
		if !cadence.Sleep(ctx, goOnPause) {
			return nil
		}
	}
}

// servicesByResource returns the name of the service of each resource, also of those in groups and clones.
func servicesByResource(s *client.Status) map[string]string {
	services, names := map[string]string{}, status.Names(s)
	var add func(r *client.Resource, name string)
	add = func(r *client.Resource, name string) {
		services[r.ID] = name
		for i := range r.Members {
			add(&r.Members[i], name)
		}
	}
	for i := range s.Resources {
		add(&s.Resources[i], names[s.Resources[i].ID])
	}
	return services
}

// printEvent prints one line. topic is the event's service, or else its kind.
func printEvent(out io.Writer, st style, e *cluster.Event, topic string) {
	text := st.severity(e.Severity)(oneLine(e.Text))
	if e.Stage != "" {
		text = fmt.Sprintf("  %-8s %7.1f ms  %s", e.Stage, float64(e.Took.Microseconds())/1000, text)
	}
	fmt.Fprintf(out, "%s  %-10s  %s\n", st.faint(e.Time.Local().Format("2006-01-02 15:04:05.000")), topic, text)
}
