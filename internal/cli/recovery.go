package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/view/explain"
	"linuxha/internal/view/readiness"
)

// recoveryTime bounds the questions that only add advice to the output of a command.
const recoveryTime = 3 * time.Second

// askRecovery returns no steps if the daemon does not answer.
func askRecovery(ctx context.Context) explain.Recovery {
	ctx, cancel := context.WithTimeout(ctx, recoveryTime)
	defer cancel()
	s, err := connect().Status(ctx)
	if err != nil {
		return explain.Recovery{}
	}
	state, err := connect().State(ctx)
	if err != nil {
		return explain.Recovery{}
	}
	return explain.RecoveryOf(state.WithConfig(state.Config), s)
}

// recoveryText lists the steps of a recovery. It is empty if there are none.
func recoveryText(r explain.Recovery) string {
	if len(r.Steps) == 0 {
		return ""
	}
	areOff := "they are off"
	if len(r.Missing) == 1 {
		areOff = "it is off"
	}
	return fmt.Sprintf("The safe remedy is to bring the missing nodes back. To continue without %s, make sure that %s, and run:\n%s",
		readiness.List(r.Missing), areOff, stepList(r.Steps))
}

func stepList(steps []explain.Step) string {
	var text strings.Builder
	for i, step := range steps {
		fmt.Fprintf(&text, "  %d. %s\n     %s\n", i+1, step.Command, step.Effect)
	}
	return text.String()
}

// recoveryAfter returns the whole recovery if err is a refusal for a lack of quorum, and forcing
// quorum would not be enough. Otherwise it returns "".
func recoveryAfter(err error) string {
	no, refused := errors.AsType[*client.Refusal](err)
	if !refused || no.Kind != cluster.RefusedNoLeader && no.Kind != cluster.RefusedNoQuorum {
		return ""
	}
	if r := askRecovery(context.Background()); len(r.Steps) > 1 {
		return recoveryText(r)
	}
	return ""
}

// laterSteps lists what is left of a recovery after the command that begins with current, or returns "".
func laterSteps(ctx context.Context, current string) string {
	steps := askRecovery(ctx).Steps
	for i, step := range steps {
		if strings.HasPrefix(step.Command, current) && i+1 < len(steps) {
			return "this is not enough for commits; run next:\n" + stepList(steps[i+1:])
		}
	}
	return ""
}
