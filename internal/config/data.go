package config

import (
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// CheckData warns about a meta attribute data that would guard nothing. These are remarks, because an
// older configuration may use that name for something else.
func CheckData(cfg *cluster.Config, running *cluster.State) (out []Problem) {
	cfg.EachPath(func(path []*cluster.Resource) {
		r := path[len(path)-1]
		agent, _ := cfg.ParamsOf(r)
		warn := func(text, hint string) {
			out = append(out, Problem{At: title(r), Remark: true, Text: text, Hint: hint})
		}
		value := cluster.Value(r.Meta, settings.Data.Name)
		switch err := checkDataWords(value); {
		case value == "" || value == cluster.NoData:
		case err != nil:
			warn("data: "+err.Error(), `list directories, separated by spaces, as in "/srv/files '/srv/My Data'", or write "none"`)
		case cluster.HasQuotedData(value) && running.FormatInUse() < cluster.FormatQuotedData:
			out = append(out, Problem{At: title(r), Text: "data has a directory in quotes, which a node with an older version would ignore", Hint: "upgrade all nodes first"})
		case path[0].Kind == cluster.Clone:
			warn("the directories in data are not inspected in a clone", "use a path check")
		case cluster.IsMountAgent(agent):
			warn("the directories in data have no effect on a mount", "set them on the resource that uses it")
		}
	})
	return out
}

func checkDataWords(value string) error {
	for _, word := range cluster.DataWords(value) {
		if _, err := cluster.CleanDirectory(strings.TrimPrefix(word, cluster.LeftBehindPrefix)); err != nil {
			return err
		}
	}
	return nil
}
