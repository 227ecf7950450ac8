package webui_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"linuxha/client"
)

const source = "../../../web/src"

// untypedFiles counts the JavaScript from before svelte-check, which does not check it.
const untypedFiles = 61

func TestNewSourceIsTyped(t *testing.T) {
	untyped := 0
	must(t, filepath.WalkDir(source, func(path string, _ fs.DirEntry, err error) error {
		text, _ := os.ReadFile(path) // a directory has none
		if strings.HasSuffix(path, ".js") || strings.HasSuffix(path, ".svelte") && strings.Contains(string(text), "<script>") {
			untyped++
		}
		return err
	}))
	if untyped > untypedFiles {
		t.Errorf(`%d files are untyped, and at most %d may be: write new source as .ts, or with <script lang="ts">`, untyped, untypedFiles)
	}
}

// TestTypesMatchTheAPI fails if api.ts declares a field that the server does not send.
func TestTypesMatchTheAPI(t *testing.T) {
	sent := map[string][]string{}
	for _, response := range []any{
		client.Answer{}, client.News{}, client.Readiness{}, client.Verdict{}, client.Former{}, client.Timeline{},
		client.Explanation{},
	} {
		collectFields(reflect.TypeOf(response), sent)
	}
	text, err := os.ReadFile(source + "/lib/api.ts")
	must(t, err)
	declarations := regexp.MustCompile(`(?ms)^export interface (\w+)(.*?)^}`).FindAllStringSubmatch(string(text), -1)
	if len(declarations) == 0 {
		t.Fatal("api.ts declares no interface")
	}
	for _, declaration := range declarations {
		name, body := declaration[1], declaration[2]
		for _, field := range regexp.MustCompile(`(?m)^  (\w+)\??:`).FindAllStringSubmatch(body, -1) {
			if !slices.Contains(sent[name], field[1]) {
				t.Errorf("api.ts declares %s.%s; the server sends %v", name, field[1], sent[name])
			}
		}
	}
}

// collectFields adds the JSON field names of every struct within t, by type name.
func collectFields(t reflect.Type, fields map[string][]string) {
	for t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice {
		t = t.Elem()
	}
	if _, seen := fields[t.String()]; seen || t.Kind() != reflect.Struct {
		return
	}
	fields[t.String()] = nil
	for _, f := range reflect.VisibleFields(t) {
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		fields[t.Name()] = append(fields[t.Name()], name)
		collectFields(f.Type, fields)
	}
}
