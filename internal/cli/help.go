package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// exitCodes is part of the help and of the reference.
const exitCodes = `Exit codes: 0 done; 1 understood, but not done; 2 wrong command line or input, nothing was changed;
3 done, and there is trouble to tell of. 'ha is' and 'ha check' answer by theirs: see their help.`

// sections say under which heading the help lists a command.
var sections = []struct{ title, commands string }{
	{"Set up a cluster:", "init join token link import tiebreaker witness daemon"},
	{"Say what runs:", "protect plan apply config agent"},
	{"Look:", "status top web ready events availability explain report"},
	{"Act:", "resource postgres node maintenance cluster ticket fence quorum drill"},
	{"For scripts and monitoring:", "is wait check metrics alert api"},
	{"Keep it safe:", "access keys backup restore upgrade"},
	{"Try things out:", "simulate demo lab sim"},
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
