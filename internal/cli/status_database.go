package cli

import (
	"fmt"
	"io"
	"strconv"

	"linuxha/client"
	"linuxha/internal/view/status"
)

// printDatabases prints the state of each database, and a table of its copies.
func printDatabases(out io.Writer, st style, databases []client.Database) {
	for _, d := range databases {
		fmt.Fprintf(out, "\ndatabase %s: %s\n", st.bold(d.ID), databaseText(st, &d))
		t := &table{}
		t.add(st.bold("  NODE"), st.bold("STATE"), st.bold("CONFIRMS"), st.bold("LAG"))
		for _, c := range d.Copies {
			label, confirms, lag := status.CopyLabel(&d, &c), "", ""
			if c.State == client.CopyStreaming {
				if confirms, lag = "no", status.Size(c.Lag); c.Confirms {
					confirms = "yes"
				}
			}
			text := label.String() + progressText(&c)
			if c.State == client.CopyPrimary {
				text += fmt.Sprintf(", timeline %d", d.Timeline)
			}
			t.add("  "+c.Node, st.level(label.Level)(text), confirms, lag)
		}
		t.print(out)
		if d.AddressDown == "" {
			fmt.Fprintln(out, st.faint("  connect: "+d.Connection))
		} else {
			fmt.Fprintln(out, st.faint("  connect, once "+d.AddressDown+" is up: "+d.Connection))
		}
		if d.JDBC != "" {
			fmt.Fprintln(out, st.faint("  JDBC:    "+d.JDBC))
		}
	}
}

func databaseText(st style, d *client.Database) string {
	state := string(d.State)
	switch {
	case d.AddressDown != "":
		return st.bad("the primary runs, but its virtual IP " + d.AddressDown + " is down")
	case d.State == client.DatabaseServing && d.Confirmations == 0:
		return st.warn(state + " without a synchronous replica")
	case d.State == client.DatabaseServing && d.Confirmations == 1:
		return st.good(state) + ", 1 replica confirms each commit"
	case d.State == client.DatabaseServing:
		return st.good(state) + ", " + strconv.Itoa(d.Confirmations) + " replicas confirm each commit"
	case d.State == client.DatabaseBlocked || d.State == client.DatabaseWaiting:
		return st.bad(state) + ": " + d.Why
	case d.Why != "":
		return st.warn(state) + ": " + d.Why
	}
	return st.warn(state)
}

// progressText continues the state of a copy with the progress of its job, if it has one.
func progressText(c *client.Copy) string {
	switch {
	case c.Total > 0:
		return fmt.Sprintf(", %d %% of %s", min(100, 100*c.Done/c.Total), status.Size(c.Total))
	case c.Done > 0:
		return ", " + status.Size(c.Done)
	}
	return ""
}
