package health

import (
	"fmt"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/volume"
)

// findFaultyUtilities finds the copies whose node has a release of drbd-utils that can damage them.
func findFaultyUtilities(f *facts) (out []problem) {
	for _, v := range f.Volumes {
		for _, c := range v.Copies {
			version := cluster.VolumeReportOn(f.State.Member(c.Node), v.ID).Utilities
			if !volume.UtilitiesAreFaulty(version) {
				continue
			}
			text := fmt.Sprintf("%s has drbd-utils %s, which for %s %s", c.Node, version, v.ID, volume.UtilitiesFault)
			hint := fmt.Sprintf("put %s in standby, and install another release, such as %s; then run: ha volume verify %s", c.Node, volume.TestedUtilities, v.ID)
			out = append(out, f.volumeProblem(v, text, hint))
			break
		}
	}
	return out
}
