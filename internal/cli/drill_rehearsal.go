package cli

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/spf13/cobra"

	"linuxha/client"
	"linuxha/internal/agent/mirror"
	"linuxha/internal/cluster"
	"linuxha/internal/view/readiness"
)

// newAgentSandbox is the face under which the stages of a rehearsal's sandbox run.
func newAgentSandbox() *cobra.Command {
	return &cobra.Command{
		Use:    mirror.SandboxCommand + " STAGE",
		Short:  "Run a stage of a rehearsal's sandbox; run by the daemon",
		Hidden: true,
		Args:   cobra.ExactArgs(1),
		RunE:   func(*cobra.Command, []string) error { return mirror.SandboxMain() },
	}
}

// spareOf returns the volume that a service runs on, and the node of its other copy.
func spareOf(state *cluster.State, service chosenService) (id, spare string, err error) {
	state = state.WithConfig(state.Config) // A decoded state would return other services from each call of Agreed.
	named := state.Agreed().ServiceOf(service.resource)
	if served, _ := state.Behind(service.resource); served != nil {
		named = served
	}
	volumes := cluster.VolumesBelow(state, named)
	if len(volumes) == 0 {
		return "", "", fmt.Errorf("%s is not on a mirrored volume, so it cannot be rehearsed; 'ha drill %[1]s' tests a real failover", service.name)
	}
	if named.Stopped { // The sandbox starts only what a failover would.
		return "", "", fmt.Errorf("%s is stopped, so a rehearsal would not start it; run 'ha resource start %[1]s' first", service.name)
	}
	record := cluster.VolumeRecord(state, volumes[0].ID)
	if record.Primary == "" {
		return "", "", fmt.Errorf("%s has no primary; 'ha explain %[1]s' shows why", record.Resource)
	}
	nodes := []string{record.Copies[0].Node, record.Copies[1].Node}
	return record.Resource, nodes[1-slices.Index(nodes, record.Primary)], nil
}

// rehearse is 'ha drill --rehearse'.
func rehearse(cmd *cobra.Command, service chosenService, dryRun, asJSON bool) error {
	ctx, out := cmd.Context(), cmd.OutOrStdout()
	state, err := connect().State(ctx)
	if err != nil {
		return err
	}
	id, spare, err := spareOf(state, service)
	if err != nil {
		return err
	}
	request := client.VolumeRequest{ID: id, Do: client.VolumeRehearse, DryRun: true}
	if _, err := askVolume(ctx, spare, request); err != nil {
		return err
	}
	text := readyText{out: out, style: styleOf(out)}
	if asJSON {
		text = readyText{out: cmd.ErrOrStderr()}
	}
	if dryRun {
		fmt.Fprintf(text.out, "%s would start %s in a sandbox, on a snapshot of %s.\n", spare, service.name, id)
		return nil
	}
	fmt.Fprintf(text.out, "%s starts %s in a sandbox, on a snapshot of %s. Its clients are not affected.\n", spare, service.name, id)
	request.DryRun = false
	answer, err := askVolume(ctx, spare, request)
	if err == nil && asJSON {
		err = printJSON(out, answer.Rehearsal)
	}
	if err != nil {
		return err
	}
	r := answer.Rehearsal
	if r.Error != "" {
		fmt.Fprintf(text.out, "The sandbox's journal ends:\n%s\n", printableLines(answer.Journal))
		return fmt.Errorf("the rehearsal failed on %s: %s\nrepair that, and repeat this command; a service that needs another host cannot pass", spare, r.Error)
	}
	fmt.Fprintf(text.out, "%s %s recovered and started on %s in %s. Health checks passed: %d.\n",
		text.good("Passed:"), service.name, spare, readiness.Length(cluster.RehearsedStart(r)), r.Checks)
	fmt.Fprintf(text.out, "Not verified: the network, and other hosts that %s needs.\n", service.name)
	return nil
}

// printableLines keeps a service's log from controlling the terminal.
func printableLines(text string) string {
	return strings.Map(func(r rune) rune {
		if r != '\n' && unicode.IsControl(r) {
			return ' '
		}
		return r
	}, text)
}
