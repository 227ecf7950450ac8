package cli

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"linuxha/client"
)

const noAlerts = `no alert is configured; add a block such as this to the configuration:
  alert "ops" {
    agent      = "ha:mail"
    recipients = ["ops@example.org"]
    select     = ["services"]
  }`

func newAlert() *cobra.Command {
	cmd := &cobra.Command{Use: "alert", Short: "List and test alert recipients"}
	cmd.AddCommand(newAlertList(), newAlertTest())
	return cmd
}

func newAlertList() *cobra.Command {
	cmd := &cobra.Command{
		Use: "list", Short: "List alert recipients, their delivery status, and the open problems", Example: "  ha alert list", Args: cobra.NoArgs,
	}
	asJSON := addJSON(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		alerts, err := connect().Alerts(cmd.Context())
		switch {
		case err != nil:
			return err
		case *asJSON:
			return printJSON(cmd.OutOrStdout(), alerts)
		case len(alerts.Recipients) == 0:
			fmt.Fprintln(cmd.OutOrStdout(), noAlerts)
		default:
			printAlerts(cmd.OutOrStdout(), alerts, time.Now())
		}
		return nil
	}
	return cmd
}

func printAlerts(out io.Writer, alerts *client.Alerts, now time.Time) {
	st, t := styleOf(out), &table{}
	t.add(st.bold("ALERT"), st.bold("AGENT"), st.bold("RECIPIENT"), st.bold("SELECT"), st.bold("WAITING"), st.bold("STATE"))
	for _, r := range alerts.Recipients {
		state := st.good("sent " + ago(now, r.Sent))
		switch {
		case !r.Enabled:
			state = st.warn("disabled")
		case r.Error != "":
			state = st.bad("fails: " + r.Error)
		case r.Sent.IsZero():
			state = "nothing sent yet"
		}
		if r.Dropped > 0 {
			state += fmt.Sprintf(" (%d dropped)", r.Dropped)
		}
		t.add(r.ID, r.Agent, r.Recipient, strings.Join(r.Select, ","), strconv.Itoa(r.Waiting), state)
	}
	t.print(out)
	isFine := func(n *client.Notice) bool { return n.Severity == "info" }
	open := slices.DeleteFunc(slices.Concat(alerts.Services, alerts.Troubles), isFine)
	if len(open) == 0 {
		return
	}
	fmt.Fprintln(out)
	t = &table{}
	t.add(st.bold("TROUBLE"), st.bold("BEGAN"), st.bold("WHAT"))
	for _, n := range open {
		t.add(st.severity(n.Severity)(n.Code), ago(now, n.Time), n.Summary)
	}
	t.print(out)
}

func newAlertTest() *cobra.Command {
	cmd := &cobra.Command{
		Use: "test [ALERT]", Short: "Send a test message from this node to each recipient of an alert, or of all alerts",
		Long:    "Any node may have to send alerts, so test each one. The exit code is 1 if a delivery failed.",
		Example: "  ha alert test\n  ha alert test ops", Args: cobra.MaximumNArgs(1),
		ValidArgsFunction: func(cmd *cobra.Command, args []string, _ string) (names []string, _ cobra.ShellCompDirective) {
			if alerts, err := connect().Alerts(cmd.Context()); err == nil && len(args) == 0 {
				names = alertNames(alerts)
			}
			return names, cobra.ShellCompDirectiveNoFileComp
		},
	}
	asJSON := addJSON(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		alerts, err := connect().Alerts(cmd.Context())
		if err != nil {
			return err
		}
		if len(alerts.Recipients) == 0 {
			return usage(noAlerts)
		}
		out, st := cmd.OutOrStdout(), styleOf(cmd.OutOrStdout())
		var tested []*client.AlertRecipient
		var failed error
		for _, r := range alerts.Recipients {
			if len(args) > 0 && args[0] != r.Alert && args[0] != r.ID {
				continue
			}
			result, err := connect().TestAlert(cmd.Context(), r.ID)
			if err != nil {
				return err
			}
			tested = append(tested, result)
			outcome := st.good("delivered")
			if result.Error != "" {
				outcome, failed = st.bad("failed: ")+result.Error, &ExitError{Code: ExitFailure}
			}
			if !*asJSON {
				fmt.Fprintf(out, "%s to %s: %s\n", r.Alert, cmp.Or(r.Recipient, r.Agent), outcome)
			}
		}
		switch {
		case len(tested) == 0:
			return usage("there is no alert %q; there are %s", args[0], strings.Join(alertNames(alerts), ", "))
		case *asJSON:
			return cmp.Or(printJSON(out, tested), failed)
		}
		return failed
	}
	return cmd
}

func alertNames(alerts *client.Alerts) (names []string) {
	for _, r := range alerts.Recipients {
		names = append(names, r.Alert)
	}
	return slices.Compact(names)
}
