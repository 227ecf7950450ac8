package ops

import (
	"slices"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/fencesafety"
)

// MaxTokenValid is the longest that a join token can be valid.
const MaxTokenValid = 7 * 24 * time.Hour

func token(c *Change) error {
	if c.order.For > MaxTokenValid {
		return refusal(cluster.RefusedInvalid, "a join token is valid for up to 7 days (168h), not %v", c.order.For)
	}
	c.add(cluster.Command{Token: &cluster.Token{Hash: c.order.TokenHash, Expires: c.env.Now.Add(c.order.For).UTC()}})
	c.Result.Problem = strings.Join(fencesafety.Describe(fencesafety.AtRisk(&c.env.State.Config, c.env.State.Members)), "\n")
	return nil
}

func stopStep(step string) func(*Change) error {
	return func(c *Change) error {
		c.add(cluster.Command{Stop: &cluster.StopStep{Step: step}})
		return nil
	}
}

func canStopAll(c *Change) error {
	if no := c.env.State.CannotStop(c.env.Now); no != nil {
		return rejected(no)
	}
	if why := blocksClusterStop(c.env.State); why != "" {
		return unchanged(cluster.RefusedConflict, "%s", why)
	}
	return nil
}

func setTicket(change func(*cluster.Ticket)) func(*Change) error {
	return func(c *Change) error {
		t, known := cluster.Ticket{ID: c.order.Ticket}, c.env.State.Tickets
		if i := slices.IndexFunc(known, func(x cluster.Ticket) bool { return x.ID == t.ID }); i >= 0 {
			t = known[i]
		}
		change(&t)
		c.Result.Ticket = &t
		c.add(cluster.Command{Ticket: &t})
		return nil
	}
}
