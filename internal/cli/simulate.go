package cli

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/fencesafety"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/compat/cib"
	"linuxha/internal/config"
	"linuxha/internal/host/document"
	"linuxha/internal/ops"
	"linuxha/internal/policy/placement"
	"linuxha/internal/scheduler"
	"linuxha/internal/scheduler/drawing"
	"linuxha/internal/scheduler/rehearsal"
)

func newSimulate() *cobra.Command {
	o := &simulateOptions{}
	cmd := &cobra.Command{
		Use:   "simulate [FILE]",
		Short: "Show what the cluster would do in a recorded or hypothetical situation",
		Long: `Show what the cluster would do, and why. The input is the current state of this cluster, or a file:
a Pacemaker CIB (XML), a situation written by --save, or a configuration (HCL) with the status from
--status (default: all nodes are online and nothing runs). Every action is assumed to succeed.
Nothing is changed.`,
		Example: "  ha simulate --fail alpha\n" +
			"  ha simulate --fail alpha --op db_monitor_10s@beta=1 cib.xml\n" +
			"  ha simulate --save now.json; ha simulate --status now.json new.hcl\n" +
			"  ha simulate --svg cluster.hcl > plan.svg\n" +
			"  ha simulate --format judge --at 2026-07-01T12:00:00Z cib.xml",
		Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			file := ""
			if len(args) > 0 {
				file = args[0]
			}
			return o.run(cmd.Context(), cmd.OutOrStdout(), cmd.ErrOrStderr(), file)
		},
	}
	o.vars.add(cmd)
	f := cmd.Flags()
	f.StringVar(&o.at, "at", "", "the simulated time, such as \"2026-07-01 12:00\" (default: the one recorded in the file, else now)")
	f.StringVar(&o.status, "status", "", "situation written by --save, to use as the status for a configuration")
	f.StringVar(&o.save, "save", "", "write this cluster's situation to a file, and do nothing else")
	f.StringArrayVar(&o.fail, "fail", nil, "simulate the loss of this node (repeatable)")
	f.StringArrayVar(&o.ops, "op", nil, "inject this operation result first: RESOURCE_OPERATION_INTERVAL@NODE=RC (repeatable)")
	f.StringArrayVar(&o.failing, "op-fail", nil, "give an operation of the plan this result: RESOURCE_OPERATION_INTERVAL@NODE=RC (repeatable)")
	f.StringVar(&o.format, "format", "text", "text, or judge: neutral JSON for comparing schedulers")
	f.BoolVar(&o.json, "json", false, "print JSON")
	f.BoolVar(&o.scores, "scores", false, "show placement and promotion scores")
	f.BoolVar(&o.steps, "steps", false, "show every step in execution order")
	f.BoolVar(&o.dot, "dot", false, "print the action graph for graphviz")
	f.BoolVar(&o.svg, "svg", false, "print the action graph as an SVG picture")
	cmd.MarkFlagsMutuallyExclusive("json", "dot", "svg", "format")
	return cmd
}

type simulateOptions struct {
	vars variableFlags

	at, status, format, save      string
	fail, ops, failing            []string
	json, scores, steps, dot, svg bool
}

// simulation is one situation, the plan for it, and what comes out.
type simulation struct {
	At       time.Time              `json:"at"`
	Warnings []string               `json:"warnings,omitempty"`
	Plan     *cluster.Plan          `json:"plan"`
	Moves    []client.PlanMove      `json:"moves"`
	Failed   []int                  `json:"failed,omitempty"` // ids of actions that --op-fail let fail
	Left     []int                  `json:"left,omitempty"`   // ids of actions that wait for those
	After    *scheduler.Observation `json:"after"`

	config *cluster.Config
	status *cluster.Status
	voters []string
	absent []string // nodes that are known to be off
	lost   []string // nodes whose state is unknown
}

func (o *simulateOptions) run(ctx context.Context, stdout, stderr io.Writer, file string) error {
	out := bufio.NewWriter(stdout)
	defer out.Flush()
	if o.save != "" {
		if file != "" {
			return usage("--save writes this cluster's situation; it takes no FILE")
		}
		return saveSituation(ctx, o.save)
	}
	s, err := o.situation(ctx, file)
	if err != nil {
		return err
	}
	if o.format == "judge" {
		return rehearsal.WriteJudge(out, s.config, s.status, s.At)
	}
	if o.format != "text" {
		return usage("--format can be text or judge, not %q", o.format)
	}
	if err := o.simulate(s); err != nil {
		return fmt.Errorf("simulate: %w", err)
	}
	switch {
	case o.dot:
		fmt.Fprint(out, drawing.DOT(s.Plan))
	case o.svg:
		fmt.Fprint(out, drawing.SVG(s.Plan))
	case o.json:
		s.Plan = s.Plan.WithoutSecrets()
		return printJSON(out, s)
	default:
		for _, w := range s.Warnings {
			fmt.Fprintln(stderr, "warning:", w)
		}
		o.print(out, styleOf(stdout), s)
	}
	return nil
}

// situation reads the file and lets happen what the flags say.
func (o *simulateOptions) situation(ctx context.Context, file string) (*simulation, error) {
	s := &simulation{At: time.Now().Truncate(time.Second)}
	if err := o.read(ctx, s, file); err != nil {
		return nil, err
	}
	if !s.status.ExecutionDate.IsZero() {
		s.At = s.status.ExecutionDate.Local()
	}
	if o.at != "" {
		at, ok := rehearsal.Moment(o.at, s.At)
		if !ok {
			return nil, usage("--at %q is not a time such as \"2026-07-01 12:00\" or 2026-07-01T12:00:00Z", o.at)
		}
		s.At = at.Local()
	}
	for _, name := range o.fail {
		if err := s.lose(name); err != nil {
			return nil, usage("--fail: %w", err)
		}
	}
	if o.format != "judge" { // that compares schedulers
		s.applySafetyRules()
	}
	for _, text := range o.ops {
		r, err := rehearsal.ParseResult(text)
		if err != nil {
			return nil, usage("--op: %w", err)
		}
		if s.status, err = rehearsal.AddResult(s.config, s.status, r, s.At); err != nil {
			return nil, usage("--op %s: %w", text, err)
		}
	}
	return s, nil
}

func (o *simulateOptions) read(ctx context.Context, s *simulation, file string) error {
	if file == "" {
		state, err := connect().State(ctx)
		if err != nil {
			return err
		}
		now, err := connect().Status(ctx)
		if err != nil {
			return err
		}
		s.of(state)
		if s.status.Quorate = now.Quorate; !now.Quorate {
			s.Warnings = append(s.Warnings, fmt.Sprintf("%s has no quorum: the state of the other nodes is as of %s", now.Node, now.AsOf.Format(time.DateTime)))
			for _, n := range now.Nodes {
				if n.State == "unclean" {
					_ = s.lose(n.Name) // it is a member
				}
			}
		}
		return nil
	}
	isCIB, text, err := readCIB(file)
	switch {
	case err != nil:
		return err
	case isCIB:
		return o.readCluster(s, file, text)
	case strings.HasSuffix(file, ".json") && !strings.HasSuffix(file, ".hcl.json"):
		state, err := readSituation(file)
		if err != nil {
			return err
		}
		s.of(state)
		return nil
	}
	doc, err := readConfig(file, o.vars)
	if err != nil {
		return err
	}
	for _, w := range doc.Warnings {
		s.Warnings = append(s.Warnings, w.Error())
	}
	cfg := doc.Config
	if names := config.NodesNamed(cfg); len(votersOf(cfg)) == 0 && o.status == "" {
		for _, name := range names {
			cfg.Nodes = append(cfg.Nodes, cluster.Node{ID: name, Name: name})
		}
		if len(names) > 0 {
			s.Warnings = append(s.Warnings, fmt.Sprintf("%s has no node blocks: using the nodes that it names elsewhere: %s", file, strings.Join(names, ", ")))
		} else {
			s.Warnings = append(s.Warnings, fmt.Sprintf("%s names no nodes, so nothing can run: add for example node \"alpha\" {}", file))
		}
	}
	s.config, s.status, s.voters = placement.OfflineConfig(cfg), freshStatus(cfg), votersOf(cfg)
	if o.status != "" {
		state, err := readSituation(o.status)
		if err != nil {
			return err
		}
		s.of(state.WithConfig(*cfg).AfterRollouts(&state.Config))
	}
	return nil
}

// readCluster takes a CIB, with what is wrong with it as warnings.
func (o *simulateOptions) readCluster(s *simulation, file, text string) error {
	if o.status != "" {
		return usage("--status is only for a configuration; %s contains its own status", file)
	}
	doc, err := cib.Parse(text, cib.Options{Lenient: true})
	if err != nil {
		return usage("read %s: %w", file, err)
	}
	s.config, s.status, s.voters = &doc.Config, &doc.Status, nil
	for _, n := range s.status.Nodes {
		if !n.Remote && !slices.Contains([]string{"", "offline", "0"}, n.Crmd) {
			s.voters = append(s.voters, n.Name)
		}
	}
	for _, w := range doc.Warnings {
		s.Warnings = append(s.Warnings, file+":"+w.String())
	}
	return nil
}

// of takes the situation of a replicated state, as its leader sees it.
func (s *simulation) of(state *cluster.State) {
	s.config, s.status = placement.Config(state), placement.Status(state, s.At)
	s.status.Quorate, s.voters = true, nil
	for _, m := range state.Members {
		if m.Voter {
			s.voters = append(s.voters, m.Name)
		}
		if m.State == cluster.NodeLost {
			s.lost = append(s.lost, m.Name)
		} else if m.Off() {
			s.absent = append(s.absent, m.Name)
		}
	}
}

// votersOf are the nodes that would vote in a cluster of all configured ones.
func votersOf(cfg *cluster.Config) (voters []string) {
	for _, n := range cfg.Nodes {
		if n.Kind == cluster.NodeCluster && !n.NoVote {
			voters = append(voters, n.Name)
		}
	}
	return voters
}

// lose lets a node fail. A witness has only a vote to lose.
func (s *simulation) lose(name string) error {
	status, err := rehearsal.FailNode(s.status, name)
	if err == nil {
		s.status = status
	} else if !slices.Contains(s.voters, name) {
		return err
	}
	s.lost = append(s.lost, name)
	return nil
}

// applySafetyRules adds what the cluster does differently from Pacemaker after a node is lost:
// without quorum it starts and fences nothing, whatever no_quorum says, and it never takes a
// node to be off that it has not fenced.
func (s *simulation) applySafetyRules() {
	if len(s.lost) == 0 {
		return
	}
	agreed := cluster.Agree(s.config)
	device := agreed.Fencing && fencesafety.Usable(s.config, nil)
	left := slices.DeleteFunc(slices.Clone(s.voters), func(v string) bool { return slices.Contains(s.lost, v) || slices.Contains(s.absent, v) })
	switch {
	case !s.status.Quorate, cluster.IsMajority(len(left), len(s.voters)):
	case len(s.voters) == 2 && len(left) == 1 && device: // fencing the other one is the vote of a pair
	default:
		s.status.Quorate = false
		s.Warnings = append(s.Warnings, fmt.Sprintf("%d of %d voters are lost at once: there is no quorum, and nothing is recovered", len(s.voters)-len(left), len(s.voters)))
	}
	var options []cluster.NVPair
	if !s.status.Quorate && (agreed.NoQuorum == settings.QuorumIgnore || len(s.voters) == 2) {
		options = append(options, settings.NoQuorum.As(string(settings.QuorumFreeze)))
	}
	onlyUnsafe := !device && len(s.config.FenceDevices()) > 0 && s.config.Watchdog == nil && !s.status.HaveWatchdog
	if !agreed.Fencing || onlyUnsafe {
		options = append(options, settings.Fencing.As("false"))
		for i := range s.status.Nodes {
			if n := &s.status.Nodes[i]; slices.Contains(s.lost, n.Name) && !slices.Contains(s.absent, n.Name) {
				// Without fencing the scheduler forgets what ran there. In a cluster, the node's grants keep it from starting elsewhere.
				n.InCCM, n.Detached = "true", true
				s.Warnings = append(s.Warnings, n.Name+" cannot be fenced: its services stay down until an administrator confirms that it is off")
			}
		}
	}
	cfg := *s.config
	cfg.Options = append([]cluster.AttrSet{{ID: "simulated", Score: 1_000_000, Pairs: options}}, cfg.Options...)
	s.config = &cfg
}

func saveSituation(ctx context.Context, file string) error {
	state, err := connect().State(ctx)
	if err != nil {
		return err
	}
	state.Tokens = nil // secrets
	text, err := json.MarshalIndent(state, "", "  ")
	if err == nil {
		err = os.WriteFile(file, append(text, '\n'), 0o600)
	}
	if err != nil {
		return fmt.Errorf("save situation: %w", err)
	}
	fmt.Fprintf(os.Stderr, "the situation of %s is in %s\n", state.Config.Name, file)
	return nil
}

func readSituation(file string) (*cluster.State, error) {
	f, err := os.Open(file)
	if err != nil {
		return nil, usage("read situation: %w", err)
	}
	defer f.Close()
	state := &cluster.State{}
	d := json.NewDecoder(io.LimitReader(f, cib.MaxSize))
	d.DisallowUnknownFields()
	if err := d.Decode(state); err != nil {
		return nil, usage("read situation from %s: %w", file, err)
	}
	return state, nil
}

// readCIB reads a file if it is XML, which cannot be mistaken for a
// configuration.
func readCIB(file string) (isCIB bool, text string, err error) {
	info, err := os.Stat(file)
	if err != nil {
		return false, "", usage("read situation: %w", err)
	}
	if info.IsDir() || strings.HasSuffix(file, ".hcl") || strings.HasSuffix(file, ".json") {
		return false, "", nil
	}
	if info.Size() > cib.MaxSize {
		return false, "", usage("%s is larger than %d MiB", file, cib.MaxSize>>20)
	}
	f, err := os.Open(file)
	if err == nil {
		defer f.Close()
		text, err = document.Read(f, cib.MaxSize)
	}
	if err != nil {
		return false, "", fmt.Errorf("read %s: %w", file, err)
	}
	return cib.IsCIB(text), text, nil
}

// freshStatus is a cluster of all configured nodes, up, with nothing known to run.
func freshStatus(cfg *cluster.Config) *cluster.Status {
	s := &cluster.Status{Quorate: true, FencingUsable: true}
	for _, n := range cfg.Nodes {
		if n.Kind == cluster.NodeCluster && !n.Witness {
			s.Nodes = append(s.Nodes, cluster.NodeStatus{ID: n.ID, Name: n.Name,
				InCCM: "true", Crmd: "online", Join: "member", Expected: "member"})
		}
	}
	return s
}

func (o *simulateOptions) simulate(s *simulation) error {
	var results []rehearsal.Result
	for _, text := range o.failing {
		r, err := rehearsal.ParseResult(text)
		if err != nil {
			return usage("--op-fail: %w", err)
		}
		results = append(results, r)
	}
	plan, observer, err := scheduler.Decide(s.config, s.status, s.At, scheduler.Options{Scores: o.scores, Reasons: true})
	if err != nil {
		return err
	}
	s.Plan = plan
	s.Warnings = append(s.Warnings, plan.Warnings...)
	s.Moves = ops.NewPlan(&cluster.State{Config: *s.config}, s.config, plan).Moves
	after := rehearsal.Run(s.status, plan, s.At, results)
	s.Failed, s.Left = after.Failed, after.Left
	s.After = observer.Observe(after.Status)
	return nil
}
