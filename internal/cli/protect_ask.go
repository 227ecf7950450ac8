package cli

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"linuxha/client"
	"linuxha/internal/cli/protect"
)

// asksForChecks reports whether a person runs the command, and has named no check.
func (o *proposal) asksForChecks(r protect.Request) bool {
	isScripted := *o.yes || *o.asJSON || *o.dryRun || !onTerminal()
	return !isScripted && r.Checks == nil && r.Commands == nil
}

// askForChecks adds the commands that the administrator names to r, and the pages to the survey in units.
func (o *proposal) askForChecks(r *protect.Request, units []protect.Unit, running *client.ConfigView) error {
	cfg, err := editableCopy(running)
	if err != nil {
		return err
	}
	questions := protect.Questions(units, cfg)
	// A refusal that no answer would change comes first.
	if _, err := protect.Propose(*r, units, cfg); err != nil && !errors.Is(err, protect.ErrNoPage) {
		return err
	}
	answered, input := *r, bufio.NewReader(os.Stdin)
	for _, q := range questions {
		if err := o.askForCheck(input, q, &answered); err != nil {
			return err
		}
	}
	if answered.Checks == nil && answered.Commands == nil {
		return nil
	}
	earlier := slices.Clone(units)
	if err := surveyUnits(o.cmd.Context(), answered, units); err != nil {
		return err
	}
	protect.KeepOtherSites(units, earlier)
	r.Commands = answered.Commands
	return nil
}

// askForCheck repeats a question until the answer is empty, or is a valid check.
func (o *proposal) askForCheck(input *bufio.Reader, q protect.Question, r *protect.Request) error {
	out := o.cmd.ErrOrStderr()
	fmt.Fprintln(out, withoutControls(q.Text))
	prompt := "check (Enter skips this): "
	if q.Default != "" {
		prompt = "check [" + withoutControls(q.Default) + "]: "
	}
	for {
		fmt.Fprint(out, prompt)
		line, err := input.ReadString('\n')
		if err != nil {
			return errors.New("the question was not answered")
		}
		answer := cmp.Or(strings.TrimSpace(line), q.Default)
		if answer == "" {
			break
		}
		if strings.HasPrefix(answer, "/") && !isCommand(answer) {
			answer = q.Origin + answer
		}
		if err = readChecks(r, []string{answer}); err == nil {
			break
		}
		fmt.Fprintln(out, err)
	}
	fmt.Fprintln(out)
	return nil
}
