package config

import (
	"fmt"
	"slices"

	"linuxha/internal/cluster"
)

// checkSealing refuses a promote_after of a volume that could not take effect, and states the limits of one that
// can. One that is already set gets a remark instead, so that the cluster can still be configured.
func checkSealing(cfg *cluster.Config, running *cluster.State) (out []Problem) {
	for _, r := range primitives(cfg) {
		if !specifiesSealing(cfg, r.ID) {
			continue
		}
		next := running.WithConfig(*cfg)
		p := Problem{At: title(r), Member: ParamMember(cluster.PromoteAfterParam), Remark: specifiesSealing(&running.Config, r.ID)}
		switch why := cluster.WhyNotSealed(next, r.ID); {
		case why != "":
			p.Text, p.Hint = `promote_after = "sealing" has no effect, because `+why, "change that, or remove the option"
		case !next.HasThirdVote():
			p.Text = `promote_after = "sealing" needs quorum without the primary's node, which fewer than three voters cannot have`
			p.Hint = "first add a third node, a witness or a tiebreaker block"
		default:
			out = append(out, describeSealing(r, running, next)...)
			continue
		}
		out = append(out, p)
	}
	return out
}

func specifiesSealing(cfg *cluster.Config, id string) bool {
	r := cfg.FindResource(id)
	if r == nil {
		return false
	}
	agent, _ := cfg.ParamsOf(r)
	return agent == cluster.VolumeAgent && cfg.Param(r, cluster.PromoteAfterParam) == string(cluster.AfterSealing)
}

// describeSealing states the limits when the option takes effect, and always names the services that still wait.
func describeSealing(r *cluster.Resource, running, next *cluster.State) (out []Problem) {
	if next.Agreed().PromoteAfter(r.ID) != cluster.AfterSealing { // The format in use is too old.
		return nil
	}
	remark := func(hint, format string, args ...any) {
		out = append(out, Problem{At: title(r), Member: ParamMember(cluster.PromoteAfterParam), Remark: true, Text: fmt.Sprintf(format, args...), Hint: hint})
	}
	if running.Agreed().PromoteAfter(r.ID) != cluster.AfterSealing {
		remark(`only "fencing" prevents that`, `promote_after = "sealing" loses no synced write, but a service may run beside its successor `+
			"until the watchdog resets its host, and a primary that is silent for %s is reset", next.Config.Detection.Resolve().DeadTime)
	}
	if needed := exclusiveServicesOf(next, next.Prerequisites(r.ID)); needed != nil {
		remark("remove that constraint", "a service on the volume depends on %s, so it still waits for the fencing of a node that runs that", someOf(needed))
	}
	isPart := func(id string) bool { return slices.Contains(next.Agreed().Block(r.ID), id) }
	if others := exclusiveServicesOf(next, slices.DeleteFunc(next.Config.Dependents()(r.ID), isPart)); others != nil {
		remark("a service moves with the volume if it is colocated with its mounts, and has a directory of it in the meta attribute data",
			"these services stay on a lost node until it is fenced: %s", someOf(others))
	}
	return out
}

// exclusiveServicesOf returns the services of some primitives, without the stateless ones.
func exclusiveServicesOf(s *cluster.State, ids []string) (services []string) {
	for _, id := range ids {
		if v := s.Agreed().ServiceOf(id); v != nil && !v.Stateless && !slices.Contains(services, v.ID) {
			services = append(services, v.ID)
		}
	}
	return services
}
