package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// exitCodes is part of the help and of the reference.
const exitCodes = `Exit codes: 0 success; 1 failed or refused; 2 invalid command line or input, nothing was changed;
3 the command succeeded and found a problem. 'ha is' and 'ha check' have their own: see their help.`

// yesHelp is part of the help, because most commands hide that flag.
const yesHelp = `Every command accepts --yes (-y). Those that would ask for confirmation then do not.`

// sections say under which heading the help lists a command.
var sections = []struct{ title, commands string }{
	{"Set up a cluster:", "init join token link import migrate tiebreaker witness daemon"},
	{"Configure services:", "protect unprotect plan apply config files agent"},
	{"Inspect:", "status top web ready events availability explain report"},
	{"Operate:", "resource postgres volume node maintenance cluster ticket fence quorum drill"},
	{"For scripts and monitoring:", "is wait check metrics alert api"},
	{"Security and upkeep:", "access keys backup restore upgrade"},
	{"Test and simulate:", "simulate demo lab sim"},
}

// groupCommands sorts the commands of root into the sections of its help.
func groupCommands(root *cobra.Command) {
	for _, s := range sections {
		root.AddGroup(&cobra.Group{ID: s.title, Title: s.title})
		names := strings.Fields(s.commands)
		for _, c := range root.Commands() {
			if slices.Contains(names, c.Name()) {
				c.GroupID = s.title
			}
		}
	}
}
