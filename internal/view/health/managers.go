package health

import (
	"slices"

	"linuxha/client"
	"linuxha/internal/cluster"
)

// Managers is what a host knows of other cluster managers.
type Managers struct {
	Conflicts  []cluster.AgentProblem
	Unfinished string // the phase of an unfinished 'ha migrate'
	HandedBack bool   // Pacemaker has the services again
}

func findOtherManagers(h *Host) []problem {
	p := problem{severity: warning}
	var texts, hints []string
	for _, c := range h.Managers.Conflicts {
		if c.Code == client.OtherManagerRuns {
			p.severity = critical
		}
		p.resources, texts, hints = append(p.resources, c.Resource), append(texts, c.Text), append(hints, c.Hint)
	}
	p.text, p.hint = "on "+h.Node+": "+firstFew(texts), firstFew(slices.Compact(hints))
	return when(texts != nil, p)
}

func findUnfinishedHandover(h *Host) []problem {
	return when(h.Managers.Unfinished != "", problem{
		text: "the migration between Pacemaker and ha is unfinished (phase: " + h.Managers.Unfinished + "), so services may not fail over",
		hint: "unless the command is still running: 'ha migrate start' gives the services to ha, and 'ha migrate back' to Pacemaker",
	})
}

func findHandedBack(h *Host) []problem {
	return when(h.Managers.HandedBack, problem{
		text: "Pacemaker manages the services again, and this status does not follow them",
		hint: "run 'ha migrate start' to try again, or 'systemctl disable --now ha' on every node",
	})
}
