package mirror

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"linuxha/internal/host/dircopy"
	"linuxha/internal/host/spawn"
)

// A comparison runs in a process of its own, because an unmount ends the processes that have files of the volume open.

// CompareCommand is the hidden command of ha that runs Compare.
const CompareCommand = "agent-compare"

// progressStep is the number of compared bytes for which Compare writes one byte.
const progressStep = 1 << 20

// Compare compares an unfinished copy with its source.
func Compare(ctx context.Context, c dircopy.Copy, progress io.Writer) error {
	var unreported int64
	return c.Compare(ctx, func(n int64) {
		for unreported += n; unreported >= progressStep; unreported -= progressStep {
			fmt.Fprint(progress, ".")
		}
	})
}

// Write counts the output of Compare.
func (p *transferProgress) Write(steps []byte) (int, error) {
	p.compared.Add(int64(len(steps)) * progressStep)
	return len(steps), nil
}

func (t *transfer) compare(ctx context.Context, c dircopy.Copy, progress *transferProgress) error {
	message := &spawn.Head{Limit: maxToolsOutput}
	args := []string{t.host.Program, CompareCommand, c.Source, c.Target}
	err := spawn.Run(ctx, spawn.Job{Args: args, Dir: "/", Stdout: progress, Stderr: message, Tethered: true})
	if reason := strings.TrimSpace(message.String()); err != nil && reason != "" {
		return errors.New(strings.TrimPrefix(reason, "ha: "))
	}
	if err != nil {
		return fmt.Errorf("compare %s: %w", c.Source, err)
	}
	return nil
}
