package health

import (
	"fmt"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/policy/placement"
)

// awaitedReplacements finds the resources that run until a new container has its image, by whether
// a first pull is still under way.
func awaitedReplacements(f *facts) (pulling, failed []problem) {
	for _, id := range placement.AwaitedReplacements(f.State) {
		r := f.State.Config.FindResource(id)
		p := problem{
			object: r.ID, resource: r.ID,
			text: fmt.Sprintf("%s keeps running until its node has %s, and then becomes a container", id, cluster.ShortImage(r.Image())),
			hint: "if this lasts, check the registry; 'ha config rollback' cancels the change",
		}
		_, reports := f.State.ImageReports(r)
		switch {
		case !f.active():
		case slices.ContainsFunc(reports, cluster.ImageReport.Pending):
			pulling = append(pulling, p)
		default:
			failed = append(failed, p)
		}
	}
	return pulling, failed
}
