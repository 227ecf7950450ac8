package cli

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"linuxha/client"
	"linuxha/internal/view/health"
	"linuxha/internal/view/status"
)

// printHeadline prints what clients get, and the next step for each service that needs one.
func printHeadline(out io.Writer, st style, s *client.Status) {
	if s.Headline == "" {
		return
	}
	fmt.Fprintln(out, st.level(health.HeadlineLabel(s).Level)(s.Headline))
	steps := nextSteps(s)
	for _, step := range steps[:min(len(steps), fewAlike)] {
		fmt.Fprintln(out, "  "+st.bold("next:")+" "+step)
	}
}

// nextSteps returns the remedies of the services that need an administrator, unless a warning has them.
func nextSteps(s *client.Status) (steps []string) {
	isShown := map[string]bool{"": true}
	for _, w := range shownWarnings(s) {
		isShown[w.Hint] = true
	}
	for _, x := range s.NamedServices {
		if x.NeedsAction && !isShown[x.Remedy] {
			isShown[x.Remedy] = true
			steps = append(steps, x.Remedy)
		}
	}
	return steps
}

// printRunbook names only the runbook of the most urgent fault, because the others often follow from that.
func printRunbook(out io.Writer, st style, s *client.Status) {
	var runbooks []string
	for _, x := range s.NamedServices {
		if x.NeedsAction {
			runbooks = append(runbooks, x.Runbook)
		}
	}
	for _, w := range s.Warnings {
		runbooks = append(runbooks, w.Runbook)
	}
	if first := cmp.Or(runbooks...); first != "" {
		fmt.Fprintln(out, st.faint("Runbook: "+first))
	}
}

// shownWarnings leaves out that each part of a service is down, because the headline reports the whole.
func shownWarnings(s *client.Status) []client.Warning {
	isDown := map[string]bool{}
	for _, x := range s.NamedServices {
		for _, id := range x.Resources {
			isDown[id] = health.MayBeDown(x.State)
		}
	}
	return slices.DeleteFunc(slices.Clone(s.Warnings), func(w client.Warning) bool { return w.Code == health.NotRunning && isDown[w.Service] })
}

// serviceTable has a row for each service, with its primitives below it. Fence devices come last.
// 'ha resource list' shows the groups and clones in between.
func serviceTable(st style, s *client.Status) *table {
	if s.NamedServices == nil {
		return resourceTable(st, s)
	}
	t := &table{}
	t.add(st.bold("SERVICE"), st.bold("STATE"), st.bold("NODE"), st.bold("DETAILS"))
	resources := map[string]*client.Resource{}
	for i := range s.Resources {
		resources[s.Resources[i].ID] = &s.Resources[i]
	}
	for _, x := range s.NamedServices {
		var parts []*client.Resource
		for _, id := range x.Resources {
			parts = append(parts, primitivesOf(resources[id])...)
			delete(resources, id)
		}
		serviceRows(t, st, s, x, parts)
	}
	for i := range s.Resources {
		if other := resources[s.Resources[i].ID]; other != nil {
			resourceRows(t, st, other, s.Moved, 0)
		}
	}
	return t
}

func serviceRows(t *table, st style, s *client.Status, x client.NamedService, parts []*client.Resource) {
	state := st.label(health.ServiceLabel(&x)) + movedRemark(st, s.Moved, x.Resources...)
	isSimple := len(parts) == 1 && parts[0].ID == x.Resources[0]
	if isSimple && x.State == client.StateUp { // a second row would add nothing
		_, nodes, agent := resourceCells(st, parts[0])
		t.add(x.Name, state, nodes, agent)
		containerRows(t, st, parts[0], 1)
		return
	}
	t.add(x.Name, state, someNodes(x.On), strings.Join(x.Addresses, " "))
	for _, part := range parts {
		state, nodes, agent := resourceCells(st, part)
		if status.HasPrimary(s, part.ID) {
			state = strings.NewReplacer("unpromoted", "started", "promoted", "started").Replace(state)
			nodes = strings.ReplaceAll(nodes, "(promoted)", "(primary)")
		}
		t.add("  "+part.ID, state, nodes, agent)
		containerRows(t, st, part, 2)
	}
}

// containerRows lists those of a Compose project.
func containerRows(t *table, st style, r *client.Resource, depth int) {
	for _, c := range r.Containers {
		t.add(strings.Repeat("  ", depth)+withoutControls(c.Name), st.label(c.Label), "", withoutControls(c.Image))
	}
}
