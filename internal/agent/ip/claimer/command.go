package claimer

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/agent/said"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/host/spawn"
	"linuxha/internal/policy/claim"
)

// maxOutput is how much of the end of a command's output is logged.
const maxOutput = 2048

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
	tail := &spawn.Tail{Limit: maxOutput}
	root, _ := spawn.LookUpAccount("root", "") // for HOME, where providers' tools keep their credentials
	// The daemon's environment may name the proxy through which the provider is reached.
	env := slices.DeleteFunc(os.Environ(), spawn.IsForDaemon)
	env = append(env, "HA_ADDRESS="+c.Address, "HA_NODE="+node, "HA_RESOURCE="+resource)
	err := spawn.Run(ctx, spawn.Job{
		Args: wordsOf(c, command), Env: append(env, root.Environment...), Dir: "/",
		Stdout: tail, Stderr: tail, Tethered: true,
	})
	output := string(tail.Bytes())
	exit, ran := errors.AsType[*exec.ExitError](err)
	switch {
	case err == nil:
		return claim.Result{}, ""
	case ran && command == claim.Verify && exit.ExitCode() == claim.Elsewhere:
		return claim.Result{Elsewhere: true}, ""
	case !ran:
		output = err.Error()
	}
	return claim.Result{Error: spawn.Ending(errors.Join(err, ctx.Err()), c.Timeout)}, strings.TrimSpace(said.Plain(output))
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
