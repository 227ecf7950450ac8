// Package syntax parses the syntax of keepalived.conf as keepalived 2.2 does: comments,
// quotes, blocks, includes, variables, conditionals and loops. It does not know what the
// statements mean.
package syntax

import (
	"fmt"
	"io/fs"
	"strings"
)

// Limits on a configuration. Loops, variables and includes let a few lines expand without end.
const (
	MaxDepth      = 32       // of blocks; and of includes, loops and multi-line variables together
	MaxFiles      = 1000     // included files
	MaxStatements = 100_000  // after expansion
	MaxSize       = 16 << 20 // bytes that are read or produced by expansion
)

// Source is the main file of a configuration.
type Source struct {
	Name string // as messages show it
	Text string
	Dir  string // the absolute path of the file's directory
	// Origin is set if Dir is a copy from another host, and is the directory's path there.
	// Includes below Origin are then read from Dir, and other absolute ones are not read.
	Origin string
	ID     string // the config ID, which @ID lines and ${_INSTANCE} refer to
	Root   fs.FS  // the root file system, for includes
}

// Position is a line of a file. Text from a variable has the position where it is used.
type Position struct {
	File string
	Line int
}

func (p Position) String() string { return fmt.Sprintf("%s:%d", p.File, p.Line) }

// Statement is a keyword with its arguments and its block, or an entry of a list.
type Statement struct {
	Position
	Words []string // at least one
	Block []*Statement
	text  string // from which Words were split
}

// Keyword returns the first word for a message. It is cut where it stops looking like a keyword,
// because the rest may be a password, as in "auth_pass=secret".
func (s *Statement) Keyword() string {
	word := s.Words[0]
	if n := nameLength(word); n < len(word) {
		return word[:n] + "..."
	}
	return word
}

// Problem is text that is not part of the statements, or a doubt that they are complete.
// It never quotes arguments, which may be passwords.
type Problem struct {
	Position
	Text       string
	Unbalanced bool // a brace has no partner, so statements may be in the wrong blocks
}

// Config is a parsed configuration.
type Config struct {
	Statements []*Statement
	Problems   []Problem
	// IDs are the config IDs that conditionals name, each with its first position.
	IDs map[string]Position
}

// Parse reads a configuration with all that it includes. As keepalived does, it skips what is
// malformed and continues; only exceeding a limit is an error.
func Parse(src Source) (*Config, error) {
	p := &parser{src: src, config: &Config{IDs: map[string]Position{}}, variables: map[string][]string{}}
	p.open = []*Statement{{}}
	p.file(src.Name, src.Dir, src.Text)
	if p.err != nil {
		return nil, p.err
	}
	for _, s := range p.open[1:] {
		p.add(Problem{s.Position, fmt.Sprintf("the block %q is never closed; the file may be truncated", s.Keyword()), true})
	}
	p.config.Statements = p.open[0].Block
	return p.config, nil
}

type parser struct {
	src       Source
	config    *Config
	err       error
	variables map[string][]string // a value has one element per line
	reading   []string            // the included files that are open
	open      []*Statement        // the root, and the blocks that are open
	last      *Statement          // the statement that a "{" would belong to

	depth, files, statements, size int // counted against the limits
}

func (p *parser) problem(at Position, format string, args ...any) {
	p.add(Problem{Position: at, Text: fmt.Sprintf(format, args...)})
}

func (p *parser) add(problem Problem) {
	if p.count(problem.Position) {
		p.config.Problems = append(p.config.Problems, problem)
	}
}

// within reports whether parsing may continue with n of something that is limited.
func (p *parser) within(at Position, n, limit int, what string) bool {
	if n > limit && p.err == nil {
		p.err = fmt.Errorf("%v: the configuration has more than %d %s; check its includes, variables and loops", at, limit, what)
	}
	return p.err == nil
}

func (p *parser) count(at Position) bool {
	p.statements++
	return p.within(at, p.statements, MaxStatements, "statements")
}

// spend counts a step on n bytes. A step on no bytes takes time too.
func (p *parser) spend(at Position, n int) bool {
	p.size += n + 16
	return p.within(at, p.size, MaxSize, "bytes when expanded")
}

func (p *parser) nested(at Position, f func()) {
	p.depth++
	if p.within(at, p.depth, MaxDepth, "levels of expansion") {
		f()
	}
	p.depth--
}

// file parses the text of a file in the directory dir.
func (p *parser) file(name, dir, text string) {
	if !p.spend(Position{name, 1}, len(text)) {
		return
	}
	lines := strings.Split(strings.TrimPrefix(text, "\ufeff"), "\n")
	for i := 0; i < len(lines) && p.err == nil; i++ {
		at := Position{name, i + 1}
		line := uncomment(lines[i])
		// Only a definition continues on the next line.
		parts := []string{line}
		if defines(line) {
			for strings.HasSuffix(parts[len(parts)-1], `\`) {
				parts[len(parts)-1] = trim(strings.TrimSuffix(parts[len(parts)-1], `\`))
				if i++; i < len(lines) {
					parts = append(parts, uncomment(lines[i]))
				}
			}
		}
		p.line(at, dir, parts[0], parts[1:])
	}
}

// statementsOf adds the statements and braces of a fully expanded line to the tree.
func (p *parser) statementsOf(at Position, line string) {
	for line = trim(line); line != "" && p.count(at); line = trim(line) {
		switch line[0] {
		case '{':
			if p.last == nil {
				p.problem(at, "a block begins without a keyword")
				p.last = &Statement{Position: at, Words: []string{"{"}}
			}
			p.open, p.last, line = append(p.open, p.last), nil, line[1:]
			p.within(at, len(p.open)-1, MaxDepth, "levels of blocks")
		case '}':
			if len(p.open) == 1 {
				p.add(Problem{at, "a block ends that was not opened", true})
			} else {
				p.open = p.open[:len(p.open)-1]
			}
			p.last, line = nil, line[1:]
		default:
			words, n, ok := split(line)
			if !ok {
				p.problem(at, "a double quote is not closed")
				return
			}
			top := p.open[len(p.open)-1]
			p.last = &Statement{Position: at, Words: words, text: line[:n]}
			top.Block, line = append(top.Block, p.last), line[n:]
		}
	}
}
