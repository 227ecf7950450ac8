package serving

import (
	"slices"
	"time"

	"linuxha/internal/agent/check"
	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/daemon/spare"
	"linuxha/internal/view/health"
)

// refreshed is what refresh has derived last, and from which inputs. Only refresh uses it.
type refreshed struct {
	state       *cluster.State
	spares      *spare.Findings
	validations map[string]check.Validation
}

// refresh applies the state to the checks, to validate and to the claims, before they are reported.
func (sv *Serving) refresh(state *cluster.State, local *event.Local, routine bool) {
	if routine {
		sv.checks.Refresh()
	}
	spares := sv.Spares()
	if state != sv.refreshed.state || spares != sv.refreshed.spares {
		sv.refreshed = refreshed{state: state, spares: spares, validations: sv.Validations(state)}
		sv.episodes.Store(new(sv.episodes.Load().Next(state, time.Now())))
	}
	sv.validator.Keep(sv.refreshed.validations)
	if self := plugin.ReportingMember(state, local); self != nil {
		sv.cleanUpClaims(self)
	}
}

// reportChanges compares the latest results with the state. None of these calls may block.
func (sv *Serving) reportChanges(state *cluster.State, self *cluster.Member) []cluster.Command {
	return slices.Concat(
		cluster.SetCheckReports(state, self, sv.comparing.reports()),
		cluster.SetObservations(state, self, sv.checks.Observations()),
		sv.validationChanges(self),
		sv.claimChanges(state, self),
		sv.balancing.commands(self),
		sv.gatewayChanges(self),
	)
}

// noteFinding has what this node has found reported at once.
func (sv *Serving) noteFinding() { sv.Daemon.Wake(plugin.StatusAndReports) }

// WithOwnFindings adds what this node has found, for the time when it cannot commit that.
func (sv *Serving) WithOwnFindings(state *cluster.State, local *event.Local) *cluster.State {
	return cluster.WithCheckReports(sv.withOwnClaims(state, local), local.Node, sv.comparing.reports())
}

// AddHostFacts adds the problems of this host's addresses and gateways.
func (sv *Serving) AddHostFacts(h *health.Host) {
	h.OwnAddresses = sv.ownAddresses(&h.State.Config)
	h.SilentGateways = sv.silentGateways(h.Local != nil && h.Local.Quorate)
	h.SilentHolders = sv.silentHolders()
	h.Unrouted = sv.unroutedLikePeers()
}
