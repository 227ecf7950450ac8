package foreign

import (
	"fmt"
	"strings"
)

// statement is a line of a file that is made of words and blocks, as keepalived's and
// Corosync's are.
type statement struct {
	words []string
	block []statement
}

// word returns the i-th word, "" if there are fewer.
func (s *statement) word(i int) string {
	if i < len(s.words) {
		return s.words[i]
	}
	return ""
}

// all returns the statements of a block that begin with a word.
func (s *statement) all(first string) []statement {
	var found []statement
	for _, each := range s.block {
		if strings.TrimSuffix(each.word(0), ":") == first {
			found = append(found, each)
		}
	}
	return found
}

// below returns the statements named inner in all blocks named outer.
func (s *statement) below(outer, inner string) []statement {
	var found []statement
	for _, each := range s.all(outer) {
		found = append(found, each.all(inner)...)
	}
	return found
}

// value returns what stands behind the first statement of that name, "" if there is none.
func (s *statement) value(name string) string {
	for _, each := range s.all(name) {
		return each.word(1)
	}
	return ""
}

// parseBlocks reads a text whose comments begin with one of the given characters.
func parseBlocks(text, comments string) (*statement, error) {
	root := &statement{}
	open := []*statement{root}
	for number, line := range strings.Split(text, "\n") {
		s := statement{}
		// The block that a line opens or closes ends the statement before it.
		end := func() {
			if len(s.words) > 0 {
				top := open[len(open)-1]
				top.block = append(top.block, s)
				s = statement{}
			}
		}
		for _, word := range splitWords(line, comments) {
			top := open[len(open)-1]
			switch word {
			case "{":
				top.block = append(top.block, s)
				open, s = append(open, &top.block[len(top.block)-1]), statement{}
			case "}":
				end()
				if len(open) == 1 {
					return nil, fmt.Errorf("line %d: a block ends that was not opened", number+1)
				}
				open = open[:len(open)-1]
			default:
				s.words = append(s.words, unquoted(word))
			}
		}
		end()
	}
	if len(open) > 1 {
		return nil, fmt.Errorf("the block %q is never closed", strings.Join(open[len(open)-1].words, " "))
	}
	return root, nil
}

// splitWords splits a line at blanks and braces, but not inside quotes.
func splitWords(line, comments string) []string {
	var words []string
	start := -1
	var quote byte
	end := func(i int) {
		if start >= 0 {
			words = append(words, line[start:i])
			start = -1
		}
	}
	for i := 0; i < len(line); i++ {
		switch c := line[i]; {
		case quote != 0:
			if c == quote {
				quote = 0
			}
		case c == '"' || c == '\'':
			quote = c
			if start < 0 {
				start = i
			}
		case strings.IndexByte(comments, c) >= 0:
			end(i)
			return words
		case c == '{' || c == '}':
			end(i)
			words = append(words, string(c))
		case c == ' ' || c == '\t' || c == '\r':
			end(i)
		case start < 0:
			start = i
		}
	}
	end(len(line))
	return words
}

func unquoted(word string) string {
	if n := len(word); n > 1 && (word[0] == '"' || word[0] == '\'') && word[n-1] == word[0] {
		return word[1 : n-1]
	}
	return word
}
