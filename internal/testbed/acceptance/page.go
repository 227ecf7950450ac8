package acceptance

import (
	"fmt"
	"regexp"
	"strings"
)

// step is a fenced block of a recipe. Its first line says where it belongs:
//
//	# on host1 and host2          commands for a root shell
//	# /etc/motd on host1          the content of a file
type step struct {
	line  int
	hosts []string
	file  string // "": the text is commands
	text  string
}

var stepHead = regexp.MustCompile(`^# (?:(\S+) )?on (\w+(?:(?:, | and )\w+)*)$`)

// sectionAt returns the heading above a line.
func sectionAt(page string, line int) (section string) {
	for _, text := range strings.Split(page, "\n")[:line] {
		if heading, is := strings.CutPrefix(text, "## "); is {
			section = heading
		}
	}
	return section
}

// parsePage returns the steps of a recipe. Every fenced block has to be one, so that a
// typing error cannot take it out of the test; examples that are not to run are indented.
func parsePage(page string) ([]step, error) {
	var steps []step
	lines := strings.Split(page, "\n")
	for i := 0; i < len(lines); i++ {
		if !strings.HasPrefix(lines[i], "```") {
			continue
		}
		first := i + 1
		for i++; i < len(lines) && lines[i] != "```"; i++ {
		}
		if i == len(lines) {
			return nil, fmt.Errorf("line %d: the block has no end", first)
		}
		head := stepHead.FindStringSubmatch(lines[first])
		if head == nil {
			return nil, fmt.Errorf("line %d: want '# on HOSTS' or '# FILE on HOSTS', not %q", first+1, lines[first])
		}
		steps = append(steps, step{
			line:  first + 1,
			hosts: strings.Split(strings.ReplaceAll(head[2], " and ", ", "), ", "),
			file:  head[1],
			text:  strings.Join(lines[first+1:i], "\n") + "\n",
		})
	}
	return steps, nil
}
