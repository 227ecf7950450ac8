package cib

import (
	"fmt"
	"slices"
	"strings"
)

// renameOldFailCounts gives an operation to the fail counts of Pacemaker before 1.1.17 (feature
// set 3.0.13), which kept one per resource. Later versions ignore such names.
func (r *reader) renameOldFailCounts(featureSet string) {
	version := make([]int, 3)
	if n, _ := fmt.Sscanf(featureSet, "%d.%d.%d", &version[0], &version[1], &version[2]); n == 0 || slices.Compare(version, []int{3, 0, 13}) >= 0 {
		return
	}
	for _, node := range r.status.Nodes {
		for _, set := range node.Attributes {
			for i, p := range set.Pairs {
				if (strings.HasPrefix(p.Name, "fail-count-") || strings.HasPrefix(p.Name, "last-failure-")) && !strings.Contains(p.Name, "#") {
					set.Pairs[i].Name += "#unknown_0"
				}
			}
		}
	}
}
