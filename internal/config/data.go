package config

import (
	"fmt"
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// CheckData warns about a meta attribute data that would guard nothing. These are remarks, because an
// older configuration may use that name for something else.
func CheckData(cfg *cluster.Config) (out []Problem) {
	isRelative := func(word string) bool {
		return !strings.HasPrefix(strings.TrimPrefix(word, cluster.LeftBehindPrefix), "/")
	}
	cfg.EachPath(func(path []*cluster.Resource) {
		r := path[len(path)-1]
		agent, _ := cfg.FenceParams(r)
		warn := func(text, hint string) {
			out = append(out, Problem{At: title(r), Remark: true, Text: text, Hint: hint})
		}
		switch value := cluster.Value(r.Meta, settings.Data.Name); {
		case value == "" || value == cluster.NoData:
		case slices.ContainsFunc(strings.Fields(value), isRelative):
			warn(fmt.Sprintf("data = %.80q has a word that is no absolute path, and is ignored", value), `list directories, separated by spaces, or write "none"`)
		case path[0].Kind == cluster.Clone:
			warn("the directories in data are not inspected in a clone", "use a path check")
		case cluster.IsMountAgent(agent):
			warn("the directories in data have no effect on a mount", "set them on the resource that uses it")
		}
	})
	return out
}
