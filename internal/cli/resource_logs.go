package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/signal"
	"slices"
	"syscall"

	"github.com/spf13/cobra"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/view/status"
)

func newResourceLogs() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "logs RESOURCE",
		Short: "Show the log of a service, on all of its nodes",
		Long: "Show the log of a systemd unit, database, container or process, from the node where it runs or last ran. For a group or\n" +
			"clone, show the log of each member or instance, with its name and node before each line. This needs the admin role.\n\n" +
			"Log lines go to standard output, and messages about them to standard error. The exit code is 1 if a log cannot be read.\n" +
			"--follow continues across log rotation, restarts and failovers, and reports when the resource stops or moves.",
		Example: `  ha resource logs shop
  ha resource logs shop -f
  ha resource logs shop -n 1000 --node beta`,
		Args: cobra.ExactArgs(1),
	}
	var request client.LogRequest
	asJSON := addJSON(cmd)
	cmd.Flags().BoolVarP(&request.Follow, "follow", "f", false, "continue with new lines until interrupted")
	cmd.Flags().IntVarP(&request.Lines, "lines", "n", client.DefaultLogLines, "how many of the last lines of each log to show")
	cmd.Flags().StringVar(&request.Node, "node", "", "show the log on this node, wherever the resource runs")
	_ = cmd.RegisterFlagCompletionFunc("node", completeNodes) // the flag exists
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if request.Resource = args[0]; request.Lines < 0 || request.Lines > client.MaxLogLines {
			return usage("--lines must be from 0 to %d, not %d", client.MaxLogLines, request.Lines)
		}
		ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGINT, syscall.SIGTERM)
		defer stop()
		s, err := connect().Status(ctx)
		if err != nil {
			return err
		}
		r, err := findResource(s, request.Resource)
		if err == nil && request.Node != "" {
			err = findNode(s, request.Node)
		}
		if err := cmp.Or(err, needAdmin(ctx)); err != nil {
			return err
		}
		p := &logPrinter{out: cmd.OutOrStdout(), messages: cmd.ErrOrStderr(), asJSON: *asJSON, labelled: hasSeveralLogs(s, r)}
		if request.Follow {
			return p.follow(ctx, request)
		}
		if err := connect().Logs(ctx, request, p.print); err != nil {
			return err
		}
		if request.Node == "" && !*asJSON {
			p.printFailuresElsewhere(s)
			p.printOtherParts(s, r)
		}
		if p.failed {
			return &ExitError{Code: ExitFailure}
		}
		return nil
	}
	return cmd
}

// printOtherParts names the group of a service if its name also is that of one member, whose log was shown.
func (p *logPrinter) printOtherParts(s *client.Status, shown *client.Resource) {
	for _, x := range s.NamedServices {
		main := status.Find(s.Resources, x.Resources[0])
		if x.Name == shown.ID && len(primitivesOf(main)) > len(primitivesOf(shown)) {
			fmt.Fprintln(p.messages, styleOf(p.messages).faint("-- for all parts of "+x.Name+": ha resource logs "+main.ID))
		}
	}
}

// hasSeveralLogs reports whether a resource is a group or clone, or within a clone.
func hasSeveralLogs(s *client.Status, r *client.Resource) bool {
	return r.Kind != string(cluster.Primitive) || slices.ContainsFunc(s.Resources, func(top client.Resource) bool {
		return top.Kind != string(cluster.Primitive) && top.Kind != string(cluster.Group) && contains(&top, r.ID)
	})
}

type logPrinter struct {
	out, messages io.Writer
	asJSON        bool
	labelled      bool // each line gets its resource and node

	failed bool
	shown  []client.LogEntry // the resource and node of each log
}

func (p *logPrinter) print(e *client.LogEntry) (err error) {
	p.failed = p.failed || e.Kind == client.LogError
	if from := (client.LogEntry{Resource: cluster.ConfiguredID(e.Resource), Node: e.Node}); !slices.Contains(p.shown, from) {
		p.shown = append(p.shown, from)
	}
	switch {
	case p.asJSON:
		err = json.NewEncoder(p.out).Encode(e)
	case e.Kind == client.LogError:
		fmt.Fprintln(p.messages, "ha:", e.Text)
	case e.Kind != client.LogLine:
		fmt.Fprintln(p.messages, styleOf(p.messages).faint("-- "+e.Text))
	case p.labelled:
		_, err = fmt.Fprintln(p.out, styleOf(p.out).faint(e.Resource+"@"+e.Node+" |"), e.Text)
	default:
		_, err = fmt.Fprintln(p.out, e.Text)
	}
	return err
}

// follow prints until ctx ends or the request is refused, also across a restart of the daemon.
func (p *logPrinter) follow(ctx context.Context, request client.LogRequest) error {
	ctx, end := context.WithCancel(ctx)
	defer end()
	var refused error
	resumed := false
	err := goOn(ctx, p.messages, func(written func(error) error) error {
		begun := false
		err := connect().Logs(ctx, request, func(e *client.LogEntry) error {
			if !begun && resumed {
				gap := client.LogEntry{Kind: client.LogNotice, Resource: request.Resource, Text: "reconnected; lines written in the meantime are not shown"}
				_ = p.print(&gap) // the next one fails in the same way
			}
			begun = true
			return written(p.print(e))
		})
		if begun {
			request.Lines, resumed = 0, true
		}
		if no, is := errors.AsType[*client.Refusal](err); is && no.Kind != cluster.RefusedNoLeader {
			refused = err
			end()
		}
		return err
	})
	return cmp.Or(refused, err)
}

// printFailuresElsewhere points to the logs of failures on nodes that the resource has left.
func (p *logPrinter) printFailuresElsewhere(s *client.Status) {
	for _, f := range s.Failures {
		at := client.LogEntry{Resource: cluster.ConfiguredID(f.Resource), Node: f.Node}
		hasLog := slices.ContainsFunc(p.shown, func(e client.LogEntry) bool { return e.Resource == at.Resource })
		if hasLog && !slices.Contains(p.shown, at) {
			at.Kind, at.Text = client.LogNotice, fmt.Sprintf("%s has failed on %s; for that log, run: ha resource logs %[1]s --node %[2]s", at.Resource, at.Node)
			_ = p.print(&at) // a notice cannot fail
		}
	}
}
