package syntax

import (
	"iter"
	"slices"
	"strconv"
	"strings"
)

func isLoop(line string) bool {
	return strings.HasPrefix(line, "~SEQ") || strings.HasPrefix(line, "~LST")
}

// loop expands "~SEQ(...) BODY", "~SEQx(...) BODY" or "~LST(...) BODY".
func (p *parser) loop(at Position, dir, line string) {
	kind, rest, _ := strings.Cut(line, "(")
	spec, body, closed := strings.Cut(rest, ")")
	var names []string
	var rows iter.Seq[[]string]
	switch kind = trim(kind); kind {
	case "~SEQ":
		names, rows = sequence(spec, 10)
	case "~SEQx":
		names, rows = sequence(spec, 16)
	case "~LST":
		names, rows = list(spec)
	}
	if !closed || rows == nil || slices.ContainsFunc(names, func(name string) bool { return name == "" || nameLength(name) < len(name) }) {
		p.problem(at, "the loop is malformed; write ~SEQ(NAME, START, STEP, END) or ~LST(NAME, VALUE, ...)")
		return
	}
	for row := range rows {
		if !p.spend(at, len(names)) {
			return
		}
		for i, name := range names {
			p.variables[name] = []string{""}
			if i < len(row) {
				p.variables[name] = row[i : i+1]
			}
		}
		p.line(at, dir, trim(body), nil)
	}
}

func commaSeparated(s string) []string {
	parts := strings.Split(s, ",")
	for i := range parts {
		parts[i] = trim(parts[i])
	}
	return parts
}

// sequence reads "NAME, [START, [STEP,]] END".
func sequence(spec string, base int) ([]string, iter.Seq[[]string]) {
	parts := commaSeparated(spec)
	var numbers []int64
	for _, part := range parts[1:] {
		n, err := strconv.ParseInt(part, 0, 32)
		if err != nil {
			return nil, nil
		}
		numbers = append(numbers, n)
	}
	if len(numbers) == 0 || len(numbers) > 3 {
		return nil, nil
	}
	start, step, end := numbers[0], int64(1), numbers[len(numbers)-1]
	if len(numbers) == 1 {
		start = 1
		if end < 0 {
			start = -1
		}
	}
	if len(numbers) == 3 {
		step = numbers[1]
	} else if end < start {
		step = -1
	}
	if step == 0 || (end-start)*step < 0 {
		return nil, nil
	}
	return parts[:1], func(yield func([]string) bool) {
		for i := range (end-start)/step + 1 {
			if !yield([]string{strconv.FormatInt(start+i*step, base)}) {
				return
			}
		}
	}
}

// list reads "NAME, VALUE, ..." or "{NAME, ...}, {VALUE, ...}, ...".
func list(spec string) ([]string, iter.Seq[[]string]) {
	var rows [][]string
	if spec = trim(spec); !strings.HasPrefix(spec, "{") {
		rows = slices.Collect(slices.Chunk(commaSeparated(spec), 1))
		spec = ""
	}
	for spec != "" {
		row, rest, closed := strings.Cut(spec, "}")
		row, opened := strings.CutPrefix(row, "{")
		rows = append(rows, commaSeparated(row))
		if !opened || !closed || len(rows[len(rows)-1]) > len(rows[0]) {
			return nil, nil
		}
		spec = trim(strings.TrimPrefix(trim(rest), ","))
	}
	if len(rows) < 2 {
		return nil, nil
	}
	return rows[0], slices.Values(rows[1:])
}
