package ops

import "linuxha/internal/cluster"

// passive says what happens to a resource that others depend on.
var passive = map[string]string{"start": "starts", "stop": "stops", "promote": "is promoted", "demote": "is demoted", "reload": "is reloaded"}

// cause says why an instance that stays where it is does not just run on: the reason of
// its place explains nothing then. actions are the instance's own.
func cause(instance string, actions []*cluster.Action) string {
	others := ""
	for _, a := range actions {
		switch c := a.Cause; {
		case c.Redefined:
			return "its parameters or its agent have changed"
		case c.Failed:
			return "it has failed"
		case c.Instance != cluster.ConfiguredID(instance) && c.Instance != instance && passive[c.Task] != "" && others == "":
			others = "it depends on " + c.Instance + ", which " + passive[c.Task]
		}
	}
	return others
}
