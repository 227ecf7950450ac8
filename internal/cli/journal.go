package cli

import (
	"context"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
)

const (
	journalTime  = 12 * time.Second // for the nodes to answer
	mostJournals = 3                // of one command; the rest are named
)

// failedUnits returns the newest failure of each systemd unit within a resource, per node.
func failedUnits(s *client.Status, within *client.Resource) (out []client.Failure) {
	units := map[string]bool{}
	for _, r := range primitivesOf(within) {
		agent, _ := config.ParseAgent(r.Agent) // one that is invalid is no unit
		units[r.ID] = agent.MayBeUnit()
	}
	for _, f := range s.Failures {
		f.Resource = cluster.ConfiguredID(f.Resource)
		if units[f.Resource] && !slices.ContainsFunc(out, func(o client.Failure) bool { return o.Resource == f.Resource && o.Node == f.Node }) {
			out = append(out, f)
		}
	}
	return out
}

// printJournalHint tells where to find out why a unit has failed.
func printJournalHint(out io.Writer, st style, s *client.Status) {
	if failed := failedUnits(s, &client.Resource{Members: s.Resources}); failed != nil {
		fmt.Fprintln(out, st.faint("To see a failed unit's last journal lines, run as an admin: ha explain "+failed[0].Resource))
	}
}

// printJournals shows what the failed units of a resource have logged, if the caller may see it.
func printJournals(ctx context.Context, out io.Writer, st style, s *client.Status, r *client.Resource) {
	failed := failedUnits(s, r)
	if failed == nil {
		return
	}
	if err := needAdmin(ctx); err != nil {
		fmt.Fprintf(out, "\nThe journal of %s is not shown: %v\n", failed[0].Resource, err)
		return
	}
	ctx, cancel := context.WithTimeout(ctx, journalTime)
	defer cancel()
	texts := make([]string, len(failed))
	var asking sync.WaitGroup
	for i, f := range failed {
		if i >= mostJournals {
			texts[i] = fmt.Sprintf("\n%s also failed on %s; run journalctl there.\n", f.Resource, f.Node)
			continue
		}
		asking.Go(func() { texts[i] = journalText(ctx, st, f) })
	}
	asking.Wait()
	for _, text := range texts {
		fmt.Fprint(out, text)
	}
}

func journalText(ctx context.Context, st style, f client.Failure) string {
	v, err := connect().AskHost(ctx, f.Node, client.HostQuestion{Journal: f.Resource})
	switch {
	case err != nil:
		return fmt.Sprintf("\nThe journal of %s on %s is not available: %v\n", f.Resource, f.Node, err)
	case v.Journal == nil:
		return fmt.Sprintf("\n%s runs an older version of ha; run journalctl there to see why %s failed.\n", f.Node, f.Resource)
	case v.Journal.Unit == "": // an init script
		return ""
	case len(v.Journal.Lines) == 0:
		return fmt.Sprintf("\nThe journal on %s has no lines of %s before its failure.\n", f.Node, v.Journal.Unit)
	}
	text := fmt.Sprintf("\n%s up to its failure (more: journalctl -u %s):\n", st.bold("Journal of "+v.Journal.Unit+" on "+f.Node), v.Journal.Unit)
	for _, line := range v.Journal.Lines {
		text += "  " + oneLine(line) + "\n"
	}
	return text
}
