package syntax

import (
	"errors"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"
)

func isInclude(line string) bool {
	word, _ := cutWord(line)
	return slices.Contains([]string{"include", "includer", "includem", "includew", "includeb", "includea"}, word)
}

// include parses the files that a line names. The variants differ in which missing files stop
// keepalived. Here each missing file is a problem, because the configuration may have been
// copied without it; only a wildcard may match nothing, in a directory that exists.
func (p *parser) include(at Position, dir, line string) {
	keyword, pattern := cutWord(line)
	for _, pattern := range p.alternatives(at, pattern) {
		full, copied := path.Join(escapeGlob(dir), pattern), true
		if path.IsAbs(pattern) {
			if full = path.Clean(pattern); p.src.Origin != "" {
				full, copied = rebase(full, p.src.Origin, escapeGlob(p.src.Dir))
			}
		}
		if !copied {
			p.problem(at, "%q is on another host and outside %s; copy it and make the path relative", pattern, p.src.Origin)
			continue
		}
		files := p.glob(at, full)
		optional := strings.ContainsAny(pattern, "*?[") && keyword != "includew" && keyword != "includea"
		if len(files) == 0 && (!optional || len(p.glob(at, path.Dir(full))) == 0) {
			p.problem(at, "no file matches %q", pattern)
		}
		for _, file := range files {
			p.includeFile(at, file, optional)
		}
	}
}

func (p *parser) includeFile(at Position, file string, optional bool) {
	if p.files++; !p.within(at, p.files, MaxFiles, "included files") {
		return
	}
	if slices.Contains(p.reading, file) {
		p.problem(at, "%q includes itself", file)
		return
	}
	text, err := p.read(file)
	switch {
	case errors.Is(err, errDirectory) && optional:
	case err != nil:
		if e, ok := errors.AsType[*fs.PathError](err); ok {
			err = e.Err
		}
		p.problem(at, "cannot read %q: %v", file, err)
	default:
		p.reading = append(p.reading, file)
		p.file(file, path.Dir(file), text)
		p.reading = p.reading[:len(p.reading)-1]
	}
}

var errDirectory = errors.New("it is a directory")

func (p *parser) read(file string) (string, error) {
	// Opening a FIFO would block.
	switch info, err := fs.Stat(p.src.Root, inRoot(file)); {
	case err != nil:
		return "", err
	case info.IsDir():
		return "", errDirectory
	case !info.Mode().IsRegular():
		return "", errors.New("it is not a regular file")
	}
	f, err := p.src.Root.Open(inRoot(file))
	if err != nil {
		return "", err
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, MaxSize+1))
	return string(text), err
}

// glob returns the paths that match an absolute pattern, sorted. Unlike fs.Glob it skips hidden
// files, as glob(3) does, reports directories that it may not read, and keeps to the limits.
func (p *parser) glob(at Position, pattern string) []string {
	found := []string{"/"}
	for part := range strings.SplitSeq(strings.TrimPrefix(pattern, "/"), "/") {
		var next []string
		for _, dir := range found {
			var names []string
			var err error
			if strings.ContainsAny(part, `*?[\`) {
				names, err = p.matches(at, dir, part)
			} else if _, err = fs.Stat(p.src.Root, inRoot(path.Join(dir, part))); err == nil {
				names = []string{part}
			}
			if errors.Is(err, fs.ErrPermission) {
				p.problem(at, "cannot read %q: permission denied", dir)
			}
			if !p.spend(at, 256) {
				return nil
			}
			for _, name := range names {
				next = append(next, path.Join(dir, name))
			}
		}
		found = next
	}
	return found
}

func (p *parser) matches(at Position, dir, pattern string) ([]string, error) {
	entries, err := fs.ReadDir(p.src.Root, inRoot(dir))
	var names []string
	for _, e := range entries {
		if !p.spend(at, len(pattern)+len(e.Name())) {
			break
		}
		if ok, _ := path.Match(pattern, e.Name()); ok && (e.Name()[0] != '.' || pattern[0] == '.') {
			names = append(names, e.Name())
		}
	}
	return names, err
}

// alternatives expands the braces of "a{b,c{d,e}}".
func (p *parser) alternatives(at Position, pattern string) []string {
	var done []string
	for todo := []string{pattern}; len(todo) > 0; {
		pattern, todo = todo[len(todo)-1], todo[:len(todo)-1]
		before, choices, after := cutBraces(pattern)
		if choices == nil {
			done = append(done, pattern)
		}
		for _, choice := range slices.Backward(choices) {
			if !p.spend(at, len(pattern)) {
				return nil
			}
			todo = append(todo, before+choice+after)
		}
	}
	return done
}

// cutBraces splits a pattern at its first pair of braces; choices is nil if it has none.
func cutBraces(pattern string) (before string, choices []string, after string) {
	before, rest, _ := strings.Cut(pattern, "{")
	depth, start := 0, 0
	for i := range len(rest) {
		switch c := rest[i]; {
		case c == '{':
			depth++
		case c == '}' && depth > 0:
			depth--
		case c == '}':
			return before, append(choices, rest[start:i]), rest[i+1:]
		case c == ',' && depth == 0:
			choices, start = append(choices, rest[start:i]), i+1
		}
	}
	return "", nil, ""
}

// rebase moves a path from below one directory to below another, if it is there.
func rebase(file, from, to string) (string, bool) {
	if rest, ok := strings.CutPrefix(file+"/", strings.TrimSuffix(from, "/")+"/"); ok {
		return path.Join(to, rest), true
	}
	return file, false
}

func escapeGlob(dir string) string {
	return strings.NewReplacer(`\`, `\\`, "*", `\*`, "?", `\?`, "[", `\[`).Replace(dir)
}

// inRoot returns an absolute path as package fs wants it.
func inRoot(file string) string { return path.Clean("./" + file) }
