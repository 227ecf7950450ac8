package architecture

import (
	"go/scanner"
	"go/token"
	"regexp"
	"strings"
	"testing"
)

const reportTable = "internal/cluster/node_report_table.go"

// Tests may spell a prefix, because they pin what is stored.
func TestOnlyTheTableSpellsAReportPrefix(t *testing.T) {
	sources := read(t, moduleRoot(t), ".go")
	row := regexp.MustCompile(`declareReport\("(?:#private-)?(#[^"]+)"`)
	rows := row.FindAllStringSubmatch(sources[reportTable], -1)
	if len(rows) == 0 || len(rows) != strings.Count(sources[reportTable], "declareReport(") {
		t.Fatalf("cannot read the prefix of every row in %s", reportTable)
	}
	for path, source := range sources {
		if path == reportTable || strings.HasSuffix(path, "_test.go") {
			continue
		}
		if strings.Contains(source, "declareReport(") {
			t.Errorf("%s declares a report: move it to %s", path, reportTable)
		}
		literals := strings.ReplaceAll(stringLiterals(source), ".md#", "") // links into the manual
		for _, row := range rows {
			if prefix := row[1]; strings.Contains(literals, prefix) {
				t.Errorf("%s spells %s: use its row in %s", path, prefix, reportTable)
			}
		}
	}
}

func TestStringLiteralsAreFound(t *testing.T) {
	got := stringLiterals("f(\"#check-\"+id, `#vm-`) // \"#lag-\"")
	if want := "\"#check-\"`#vm-`"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// stringLiterals returns all those of a Go source, with their quotes.
func stringLiterals(source string) string {
	var s scanner.Scanner
	s.Init(token.NewFileSet().AddFile("", -1, len(source)), []byte(source), nil, 0)
	var all strings.Builder
	for {
		switch _, kind, text := s.Scan(); kind {
		case token.EOF:
			return all.String()
		case token.STRING:
			all.WriteString(text)
		}
	}
}
