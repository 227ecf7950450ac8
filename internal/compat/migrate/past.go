package migrate

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/compat/cib"
	"linuxha/internal/compat/migrate/host"
	"linuxha/internal/host/document"
)

// comparePast gives both schedulers the inputs that Pacemaker has saved on a node. A difference
// needs consent only if it arose with the present configuration.
func (r *Report) comparePast(ctx context.Context, node string, inputs map[string][]byte, present *cluster.Config) {
	for _, file := range slices.Sorted(maps.Keys(inputs)) {
		name := fmt.Sprintf("in %s on %s", file, node)
		cfg, differs, err := compareInput(ctx, inputs[file], present)
		if err != nil { // a power cut may have truncated it
			r.Notes = append(r.Notes, fmt.Sprintf("%s: not compared: %v", name, err))
		}
		if err != nil || cfg == nil {
			continue
		}
		switch r.Past++; {
		case differs == "":
		case maps.Equal(blocks(cfg), blocks(present)):
			r.Differences = append(r.Differences, name+": "+differs)
		default:
			r.Notes = append(r.Notes, name+", with an earlier configuration: "+differs)
		}
	}
}

// compareInput returns the input's converted configuration, or nil if there is no decision to compare.
func compareInput(ctx context.Context, compressed []byte, present *cluster.Config) (cfg *cluster.Config, differs string, err error) {
	text, err := document.Read(bytes.NewReader(compressed), cib.MaxSize)
	if err != nil {
		return nil, "", err
	}
	s, err := parseCIB(text)
	if err != nil || host.Paused(&s.Config) {
		return nil, "", err
	}
	var r Report
	if cfg, err = r.convert(s, present); err != nil {
		return nil, "", err
	} else if cfg == nil {
		return nil, "", fmt.Errorf("%.200s", r.Obstacles[0])
	}
	differs, err = unchanged(&s.Status).compare(ctx, s, forStatusOf(s, cfg))
	return cfg, differs, err
}
