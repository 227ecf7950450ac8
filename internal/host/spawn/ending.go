package spawn

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"time"
)

// Ending describes how a command has failed, to follow its name. It quotes nothing of the command.
func Ending(err error, timeout time.Duration) string {
	switch exit, ran := errors.AsType[*exec.ExitError](err); {
	case errors.Is(err, context.DeadlineExceeded):
		return fmt.Sprint("timed out after ", timeout)
	case ran && exit.Exited():
		return fmt.Sprint("exited with ", exit.ExitCode())
	case ran:
		return fmt.Sprint("ended by ", exit)
	}
	return "cannot be run"
}
