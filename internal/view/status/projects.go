package status

import (
	"cmp"
	"fmt"

	"linuxha/client"
	"linuxha/internal/cluster"
)

// addContainers adds those of a Compose project, as the node that runs it has reported them.
func (v *View) addContainers(r *client.Resource) {
	for _, node := range v.CheckedOn(Primitive{Resource: r}) {
		project := v.State.Member(node).Condition(r.ID).Project
		if project == nil {
			continue
		}
		for _, c := range project.Containers {
			r.Containers = append(r.Containers, client.Container{ProjectContainer: c, Label: containerLabel(c)})
		}
	}
}

func containerLabel(c cluster.ProjectContainer) client.Label {
	l := label(c.State, client.LabelBad)
	switch {
	case c.State == "unknown":
		l.Level = client.LabelUnknown
	case c.State == "finished":
		l.Level = client.LabelOff
	case c.State == "created", c.State == "restarting", c.State == "removing":
		l.Level = client.LabelBusy
	case c.State != "running":
	case c.Health == "unhealthy":
		l.Word = c.Health
	case c.Health == "starting":
		l = label(c.Health, client.LabelBusy)
	default:
		l = label(cmp.Or(c.Health, c.State), client.LabelOK)
	}
	if c.Failures == 1 {
		l.Note = "1 failure"
	} else if c.Failures > 1 {
		l.Note = fmt.Sprint(c.Failures, " failures")
	}
	return l
}
