package migrate

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/compat/cib"
	"linuxha/internal/compat/migrate/host"
)

// snapshot is the live CIB at one moment.
type snapshot struct {
	*cib.CIB
	text string
}

func parseCIB(text string) (*snapshot, error) {
	doc, err := cib.Parse(text, cib.Options{Lenient: true})
	if err != nil {
		return nil, fmt.Errorf("read the CIB: %w", err)
	}
	return &snapshot{doc, text}, nil
}

func queryCIB(ctx context.Context) (*snapshot, error) {
	text, err := host.Run(ctx, "cibadmin", "--query")
	if err != nil {
		return nil, fmt.Errorf("cannot query Pacemaker, which needs root on one of its nodes: %w", err)
	}
	return parseCIB(text)
}

// resumed returns a copy without the maintenance mode.
func (s *snapshot) resumed() (*snapshot, error) {
	tree, err := cib.ParseTree(s.text)
	if err != nil {
		return nil, err
	}
	for _, e := range slices.Collect(tree.At("configuration", "crm_config").All()) {
		if e.Get("name") == settings.MaintenanceMode.Name {
			e.Remove()
		}
	}
	return parseCIB(tree.String())
}

// joined returns nil if all nodes are online.
func (s *snapshot) joined(nodes []string) error {
	for _, name := range nodes {
		if !slices.ContainsFunc(s.Status.Nodes, func(n cluster.NodeStatus) bool {
			return n.Name == name && n.Join == "member" && n.Crmd != "offline" && n.Crmd != "0"
		}) {
			return fmt.Errorf("%s is not online in Pacemaker", name)
		}
	}
	return nil
}

// idle returns nil if all nodes have joined, and Pacemaker has nothing left to do.
func (s *snapshot) idle(ctx context.Context, nodes []string) error {
	if err := s.joined(nodes); err != nil {
		return err
	}
	i := slices.IndexFunc(s.Status.Nodes, func(n cluster.NodeStatus) bool { return n.ID == s.Status.Coordinator })
	if i < 0 || !s.Status.Quorate {
		return errors.New("there is no DC with quorum in Pacemaker")
	}
	state, err := host.ControllerState(ctx, s.Status.Nodes[i].Name)
	if err != nil {
		return err
	}
	if state != "S_IDLE" {
		return errors.New("a transition of Pacemaker is in progress")
	}
	pending, err := s.simulate(ctx)
	if err == nil && len(pending) > 0 {
		err = fmt.Errorf("an action of Pacemaker is pending: %s", pending[0])
	}
	return err
}

// simulate returns what Pacemaker's own scheduler would do.
func (s *snapshot) simulate(ctx context.Context, flags ...string) (actions []action, err error) {
	dir, err := os.MkdirTemp("", "ha-migrate-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	input, output := filepath.Join(dir, "cib.xml"), filepath.Join(dir, "graph.xml")
	if err := os.WriteFile(input, []byte(s.text), 0o600); err != nil {
		return nil, err
	}
	if _, err := host.Run(ctx, "crm_simulate", append([]string{"--run", "--xml-file", input, "--save-graph", output}, flags...)...); err != nil {
		return nil, err
	}
	text, err := os.ReadFile(output)
	if err != nil {
		return nil, err
	}
	graph, err := cib.ParseTree(string(text))
	if err != nil {
		return nil, fmt.Errorf("read the graph of crm_simulate: %w", err)
	}
	for e := range graph.All() {
		switch r := e.Child("primitive"); {
		case e.Parent == nil || e.Parent.Name != "action_set":
		case e.Name == "crm_event" && e.Get("operation") == "stonith":
			actions = append(actions, action{cluster.ActionFence, "", e.Get("on_node")})
		case e.Name == "rsc_op" && r != nil && r.Get("class") != "stonith":
			kind := cluster.ActionKind(strings.TrimSuffix(e.Get("operation"), "-agent"))
			actions = append(actions, action{kind, cluster.ConfiguredID(r.Get("id")), e.Get("on_node")})
		}
	}
	return actions, nil
}
