package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"linuxha/internal/host/cadence"
	"linuxha/internal/testbed/lab"
)

func newDemo() *cobra.Command {
	spec := lab.Spec{Links: 2}
	cmd := &cobra.Command{
		Use:   "demo",
		Short: "Watch a real cluster keep a web site up through failures",
		Long: `Boot three hosts on this machine, form a cluster, run a web site on it, and inject one failure after
another. A client requests the site every 5 ms and measures the downtime. The lab is removed
afterwards.`,
		Example: `  ha demo
  ha demo --detection fast
  ha demo --web                      watch it in a browser
  ha demo --keep                     keep the lab running afterwards`,
		Args: cobra.NoArgs,
	}
	asJSON := addJSON(cmd)
	cmd.Flags().StringVar(&spec.Name, "name", "demo", "name of the lab")
	cmd.Flags().IntVar(&spec.Nodes, "nodes", 3, "number of hosts besides the client; 3 or more survive every failure shown")
	detection := cmd.Flags().String("detection", "normal", "failure detection: extreme, fast, normal or patient")
	keep := cmd.Flags().Bool("keep", false, "keep the lab running afterwards")
	web := cmd.Flags().Bool("web", false, "show it in the web UI, and run until interrupted")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if err := checkLab(spec, *detection); err != nil {
			return err
		}
		ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGINT, syscall.SIGTERM)
		defer stop()
		talk := cmd.ErrOrStderr()
		st := styleOf(talk)
		say := func(text string) { fmt.Fprintln(talk, st.faint("... "+text)) }
		say(fmt.Sprintf("booting %d hosts and a client", spec.Nodes))
		return inDemoLab(ctx, spec, *keep, func(l *lab.Lab) error {
			err := l.PrepareDemo(ctx, *detection, say)
			if err == nil && *web {
				err = showLab(ctx, spec.Name, talk)
			}
			if err != nil {
				return err
			}
			var steps []lab.DemoStep
			err = l.Demo(ctx, func(text string) {
				if *web {
					timeToLook(ctx)
				}
				say(text)
			}, func(s lab.DemoStep) {
				steps = append(steps, s)
				fmt.Fprintf(talk, "%s. %s\n", s.What, st.bold(describeOutage(s.Outage)))
			})
			if err != nil {
				return err
			}
			if *asJSON {
				err = printJSON(cmd.OutOrStdout(), map[string]any{"detection": *detection, "nodes": spec.Nodes, "steps": steps})
			} else {
				err = printDemo(cmd.OutOrStdout(), steps)
			}
			if *keep {
				fmt.Fprintf(talk, "\nexplore it:  ha lab --name %[1]s exec host1 -- ha status\n             ha web --lab %[1]s\nremove it:   ha lab --name %[1]s down\n", spec.Name)
			}
			if *web {
				fmt.Fprintf(talk, "\nThe cluster runs until Ctrl-C: control it in the web UI, or try 'ha lab --name %s crash host2'.\n", spec.Name)
				<-ctx.Done()
			} else if !*keep && !*asJSON {
				fmt.Fprintf(talk, "\nwatch the same in a browser: %s demo --web\n", os.Args[0])
			}
			return err
		})
	}
	return cmd
}

// timeToLook lets people see one step on the page before the next begins.
func timeToLook(ctx context.Context) {
	cadence.Sleep(ctx, 6*time.Second)
}

// inDemoLab makes the lab for show, and takes it down also after a failure.
func inDemoLab(ctx context.Context, spec lab.Spec, keep bool, show func(*lab.Lab) error) (err error) {
	binary, err := os.Executable()
	if err != nil {
		return fmt.Errorf("find this executable: %w", err)
	}
	spec.Temporary = !keep
	l, err := lab.Up(ctx, spec, binary)
	if err != nil {
		return err
	}
	defer func() {
		if keep {
			return
		}
		downErr := l.Down(context.WithoutCancel(ctx))
		switch {
		case downErr != nil:
			err = errors.Join(err, downErr)
		case err != nil && ctx.Err() != nil:
			err = errors.New("interrupted; the lab was removed")
		}
	}()
	return show(l)
}

func describeOutage(o lab.Outage) string {
	if o.OutageMS < outageNoticed {
		return "The client saw no downtime"
	}
	return fmt.Sprintf("The client saw %.0f ms of downtime", o.OutageMS)
}

// outageNoticed is the gap, in milliseconds, below which two answers are
// consecutive: three intervals of the client.
const outageNoticed = 15

func printDemo(w io.Writer, steps []lab.DemoStep) error {
	fmt.Fprintln(w)
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "EVENT\tSITE BEFORE\tSITE AFTER\tLONGEST OUTAGE\tREQUESTS ANSWERED")
	for _, s := range steps {
		fmt.Fprintf(table, "%s\t%s\t%s\t%.0f ms\t%d of %d\n", s.Name, s.From, s.To, s.OutageMS, s.Answered, s.Requests)
	}
	return table.Flush()
}
