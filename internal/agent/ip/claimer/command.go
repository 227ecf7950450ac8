package claimer

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"time"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/agent/said"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/host/spawn"
	"linuxha/internal/policy/claim"
)

// maxOutput is how much of the end of a command's output is logged.
const maxOutput = 2048

type tail []byte

func (t *tail) Write(p []byte) (int, error) {
	*t = append(*t, p...)
	*t = (*t)[max(len(*t)-maxOutput, 0):]
	return len(p), nil
}

func wordsOf(c claim.Config, command claim.Command) []string {
	line := c.Claim
	if command == claim.Verify {
		line = c.Verify
	}
	words, _ := settings.Words(line) // claim.Parse has checked it
	return words
}

// execute runs a command. Its whole process group is killed when ctx, the timeout or the daemon ends.
func execute(ctx context.Context, c claim.Config, command claim.Command, node, resource string) (claim.Result, string) {
	ctx, cancel := context.WithTimeout(ctx, c.Timeout)
	defer cancel()
	var output tail
	words := wordsOf(c, command)
	root, _ := spawn.LookUpAccount("root", "") // for HOME, where providers' tools keep their credentials
	err := spawn.Retry(ctx, func() error {
		cmd := spawn.Command(ctx, words[0], words[1:]...)
		cmd.Env = append([]string{"PATH=" + os.Getenv("PATH"), "HA_ADDRESS=" + c.Address, "HA_NODE=" + node, "HA_RESOURCE=" + resource}, root.Environment...)
		cmd.Dir, cmd.Stdout, cmd.Stderr, cmd.WaitDelay = "/", &output, &output, time.Second
		return spawn.RunTethered(cmd)
	})
	exit, ran := errors.AsType[*exec.ExitError](err)
	switch {
	case err == nil, errors.Is(err, exec.ErrWaitDelay):
		return claim.Result{}, ""
	case ran && command == claim.Verify && exit.ExitCode() == claim.Elsewhere:
		return claim.Result{Elsewhere: true}, ""
	case !ran:
		output = tail(err.Error())
	}
	return claim.Result{Error: spawn.Ending(errors.Join(err, ctx.Err()), c.Timeout)}, strings.TrimSpace(said.Plain(string(output)))
}

// Prepare reports the programs that this host lacks.
func Prepare(c claim.Config) (problems []cluster.AgentProblem) {
	for _, command := range []claim.Command{claim.Claim, claim.Verify} {
		words := wordsOf(c, command)
		if len(words) == 0 {
			continue
		}
		if path, err := exec.LookPath(words[0]); err != nil || spawn.CheckDirect(path) != nil {
			p := cluster.AgentProblem{Parameter: string(command), Text: fmt.Sprintf("the program of %s is missing or not executable", command), Hint: "install it on every node"}
			if err == nil { // the reason has the path, which only admins may see
				p.Text = fmt.Sprintf("the script of %s has no usable #! line", command)
				p.Hint = "install its interpreter, and save it without a byte order mark or Windows line endings"
			}
			if p.Remark = command == claim.Verify; !p.Remark {
				p.Lacks = plugin.SourceOf(words[0])
			}
			problems = append(problems, p)
		}
	}
	return problems
}
