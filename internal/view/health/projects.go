package health

import (
	"fmt"

	"linuxha/internal/cluster"
)

// eachProject collects the problems of the Compose projects on the online nodes that run them.
func (f *facts) eachProject(find func(id, node string, c cluster.ResourceCondition) []problem) (out []problem) {
	f.eachCondition(func(id, node string, c cluster.ResourceCondition) {
		if m := f.State.Member(node); c.Project == nil || m.State != cluster.NodeOnline || !m.MayRun(id) {
			return
		}
		for _, p := range find(id, node, c) {
			p.object, p.resource = id, id
			out = append(out, p)
		}
	})
	return out
}

func findFailingContainers(f *facts) []problem {
	return f.eachProject(func(id, node string, c cluster.ResourceCondition) []problem {
		return when(c.Project.Failing != "", problem{
			text: fmt.Sprintf("a container of %s keeps failing on %s: %s", id, node, c.Project.Failing),
			hint: "for its output, run: ha resource logs " + id,
		})
	})
}

func findFailedJobs(f *facts) []problem {
	return f.eachProject(func(id, node string, c cluster.ResourceCondition) []problem {
		return when(c.Project.FailedJob != "", problem{
			text: fmt.Sprintf("a job of %s has failed on %s: %s", id, node, c.Project.FailedJob),
			hint: "it has no restart policy; read 'ha resource logs " + id + "', and start or remove its container",
		})
	})
}

func findProjectObstacles(f *facts) []problem {
	return f.eachProject(func(id, node string, c cluster.ResourceCondition) []problem {
		if c.Unwatched != "" {
			return []problem{{
				text: fmt.Sprintf("only the processes of %s are watched on %s: %s", id, node, c.Unwatched),
				hint: "run 'systemctl restart docker' there",
			}}
		}
		return when(c.Project.Obstacle != "", problem{
			text: fmt.Sprintf("%s runs on %s, but could not start again as it is: %s", id, node, c.Project.Obstacle),
			hint: "repair that on " + node,
		})
	})
}
