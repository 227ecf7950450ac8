package cli

import (
	"fmt"
	"io"

	"linuxha/client"
	"linuxha/internal/view/status"
)

// printDatabases prints the state of each database, and a table of its copies.
func printDatabases(out io.Writer, st style, databases []client.Database) {
	for _, d := range databases {
		fmt.Fprintf(out, "\ndatabase %s: %s\n", st.bold(d.ID), st.label(status.DatabaseLabel(&d)))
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
