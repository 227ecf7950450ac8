package health

import "fmt"

func findAnonymousVolumes(f *facts) (out []problem) {
	for _, p := range f.Primitives {
		for _, i := range p.On {
			m := f.State.Member(i.Node)
			if m == nil || len(m.Attributes) == 0 {
				continue
			}
			if volumes := m.Condition(p.ID).AnonymousVolumes; volumes != "" {
				out = append(out, problem{
					object: p.ID + " on " + i.Node, resource: p.ID,
					text: fmt.Sprintf("%s on %s has anonymous volumes, which its next start does not use: %s", p.ID, i.Node, volumes),
					hint: "they are kept when it stops; to use their data, stop it, copy the data into a directory that volumes mounts, and start it",
				})
			}
		}
	}
	return out
}
