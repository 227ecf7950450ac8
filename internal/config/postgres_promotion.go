package config

import (
	"fmt"
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/fencesafety"
)

// describePromotion remarks on what a database's promote_after means in this cluster. The limits
// of a value are stated when it is set.
func describePromotion(at, id string, running, next *cluster.State) (out []Problem) {
	remark := func(hint, format string, args ...any) {
		out = append(out, Problem{At: at, Member: ParamMember(cluster.PromoteAfterParam), Remark: true, Text: fmt.Sprintf(format, args...), Hint: hint})
	}
	after := next.Agreed().PromoteAfter(id)
	if after == cluster.AfterFencing {
		fences := next.Config.Watchdog != nil || next.Agreed().Fencing && fencesafety.Usable(&next.Config, next.Members)
		if !fences && next.HasThirdVote() {
			remark(`add a fence device, or this line: promote_after = "sealing"`, "nothing can fence a node, so the database does not fail over when its host is lost")
		}
		return out
	}
	if running.Agreed().PromoteAfter(id) != after {
		const keeps = "promote_after = %q loses no confirmed commit, but "
		if after == cluster.AfterSealing {
			remark(`"lease" waits until then, and suits VMs that pause for snapshots`,
				keeps+"a partitioned or paused primary may serve stale reads and grant advisory locks beside its successor, until its lease of %s ends", after, next.Lease())
		} else {
			remark(`only "fencing" prevents that`, keeps+"a paused VM may serve stale reads for up to %s after it resumes", after, next.Lease())
		}
		remark("", "a lost primary is not powered off: its Unix socket, jobs and archive_command keep working until it stops, and cancelled commits and those with synchronous_commit = local are lost")
		remark("", "without quorum the database is unreachable after %s, whatever no_quorum specifies", next.Lease())
	}
	fenced := next.FencedServices()
	var needed []string
	for _, first := range next.Prerequisites(id) {
		if v := next.Agreed().ServiceOf(first); v != nil && slices.Contains(fenced, v.ID) && !slices.Contains(needed, v.ID) {
			needed = append(needed, v.ID)
		}
	}
	if needed != nil {
		remark("remove that constraint, or keep a fence device", "the database depends on %s, so it still waits for the fencing of a node that runs that", someOf(needed))
	}
	if others := slices.DeleteFunc(fenced, func(v string) bool { return slices.Contains(needed, v) }); len(others) > 0 && next.HasThirdVote() {
		remark("", "these services stay on a lost node until it is fenced or back, even if they are colocated with the primary: %s", someOf(others))
	}
	return out
}

// someOf lists as many names as a remark has room for.
func someOf(names []string) string {
	const most = 10
	if len(names) > most {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:most], ", "), len(names)-most)
	}
	return strings.Join(names, ", ")
}
