package ops

import "linuxha/internal/cluster"

// acceptProject lets a Compose project start with other images and data, and clears the starts that were refused
// for them. A project that serves records its changes by itself, and its next failover must stay guarded.
func acceptProject(c *Change) error {
	id := c.order.Resource
	if c.resource().Agent != cluster.ComposeAgent {
		return refusal(cluster.RefusedInvalid, "%s is not a Compose project", id)
	}
	if c.env.State.Facts.Service(c.env.State.Agreed().ServiceOf(id)).Serving() {
		return refusal(cluster.RefusedConflict, "%s is running; to change it, run 'docker compose up -d' on its node", id)
	}
	record := cluster.ProjectRecordOf(c.env.State, id)
	record.Accepted = true
	c.add(cluster.Command{Project: &record})
	return forget(true)(c)
}
