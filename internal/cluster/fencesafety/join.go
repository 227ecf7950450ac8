package fencesafety

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"linuxha/internal/cluster"
)

// newcomer stands for a node whose name is not known yet. No node can have this name.
const newcomer = "a new node"

// AtRisk returns, by ID, the devices that are safe now but that the join of another node
// can make unsafe.
func AtRisk(c *cluster.Config, members []cluster.Member) map[string]Finding {
	risks := map[string]Finding{}
	for _, l := range c.FencingLevels {
		if !matchesManyNames(l.Pattern) {
			continue
		}
		joined := *c
		joined.FencingLevels = append(slices.Clip(c.FencingLevels), cluster.FencingLevel{Target: newcomer, Devices: l.Devices})
		for id := range Check(&joined, members) {
			risks[id] = Finding{
				fmt.Sprintf("it becomes unsafe and is no longer used when another node joins that matches the fencing level %q", l.Pattern),
				"name the node in the fencing level instead of using a pattern",
			}
		}
	}
	for id := range Check(c, members) {
		delete(risks, id)
	}
	return risks
}

func matchesManyNames(pattern string) bool {
	name := strings.Trim(pattern, "^$")
	return pattern != "" && pattern != "^"+regexp.QuoteMeta(name)+"$"
}

// Describe returns one message per finding, ordered by device, each with its hint on a second line.
func Describe(findings map[string]Finding) []string {
	var messages []string
	for _, id := range slices.Sorted(maps.Keys(findings)) {
		messages = append(messages, fmt.Sprintf("fence device %s: %s\n  %s", id, findings[id].Reason, findings[id].Hint))
	}
	return messages
}
