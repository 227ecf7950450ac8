package protect

import (
	"fmt"
	"slices"
	"strings"
)

// linkTargets returns where the symbolic links lead that leave the directories of the request.
func (d *draft) linkTargets() (targets []string) {
	for _, data := range d.holder().Data {
		for _, link := range data.Links {
			targets = append(targets, link.Target)
		}
	}
	return targets
}

// checkLinks refuses links whose targets are among the paths that a failover would leave behind.
func (d *draft) checkLinks(unshared []string) error {
	var lines []string
	for _, data := range d.holder().Data {
		for _, link := range data.Links {
			if slices.Contains(unshared, link.Target) {
				lines = append(lines, fmt.Sprintf("  %q leads to %q", link.Path, link.Target))
			}
		}
	}
	if lines == nil {
		return nil
	}
	return fmt.Errorf("symbolic links lead out of the data of %s, and a failover would not take their targets along:\n%s\n"+
		"Add --data with the directory of each target, or move the target into the data.\n"+
		"If each node can have its own, add --leave-behind TARGET", d.Unit, strings.Join(lines, "\n"))
}
