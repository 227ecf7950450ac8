package corosync

import (
	"fmt"
	"regexp"
	"strings"
)

// statement is "name: text" or "name { block }".
type statement struct {
	name, text string
	block      []*statement
}

// all returns the statements of a block that have a name.
func (s *statement) all(name string) (found []*statement) {
	for _, each := range s.block {
		if each.name == name {
			found = append(found, each)
		}
	}
	return found
}

// section joins the blocks of a name.
func (s *statement) section(name string) *statement {
	joined := &statement{name: name}
	for _, each := range s.all(name) {
		joined.block = append(joined.block, each.block...)
	}
	return joined
}

// value returns the last text of a name, or "".
func (s *statement) value(name string) (text string) {
	for _, each := range s.all(name) {
		text = each.text
	}
	return text
}

func parseBlocks(text string) (*statement, error) {
	parts := regexp.MustCompile(`[^{}]*\{|\}|[^{}]+`)
	open := []*statement{{}}
	for i, line := range strings.Split(text, "\n") {
		line, _, _ = strings.Cut(line, "#")
		for _, part := range parts.FindAllString(line, -1) {
			top := open[len(open)-1]
			part, opens := strings.CutSuffix(strings.TrimSpace(part), "{")
			name, value, assigns := strings.Cut(part, ":")
			s := &statement{name: strings.TrimSpace(name), text: strings.Trim(strings.TrimSpace(value), `"'`)}
			switch {
			case opens:
				top.block, open = append(top.block, s), append(open, s)
			case assigns:
				top.block = append(top.block, s)
			case part == "}" && len(open) == 1:
				return nil, fmt.Errorf("line %d: a block ends that was not opened", i+1)
			case part == "}":
				open = open[:len(open)-1]
			case part != "" && len(open) > 1: // outside the blocks, it may be a pasted prompt
				return nil, fmt.Errorf("line %d is not of the form name: value", i+1)
			}
		}
	}
	if len(open) > 1 {
		return nil, fmt.Errorf("the block %q is never closed", open[len(open)-1].name)
	}
	return open[0], nil
}
