package config

import (
	"maps"
	"slices"
	"strconv"

	"github.com/hashicorp/hcl/v2/hclsyntax"
)

// BlockWriter prints a block that need not be valid, such as one with placeholders. It leaves out empty values.
type BlockWriter struct{ p printer }

// NewBlockWriter begins a block.
func NewBlockWriter(kind, name string) *BlockWriter {
	w := &BlockWriter{}
	w.p.begin(kind, name)
	return w
}

// Value adds a number or a string.
func (w *BlockWriter) Value(name, text string) {
	if text != "" {
		w.p.attr(name, numberOrString(text))
	}
}

// List adds a list, with a line for each item.
func (w *BlockWriter) List(name string, items []string) {
	if len(items) == 0 {
		return
	}
	w.p.lines = append(w.p.lines, line{depth: 1, text: name + " = ["})
	for _, item := range items {
		w.p.lines = append(w.p.lines, line{depth: 2, text: quote(item) + ","})
	}
	w.p.lines = append(w.p.lines, line{depth: 1, text: "]"})
}

// Object adds an object, sorted by its keys.
func (w *BlockWriter) Object(name string, entries map[string]string) {
	if len(entries) == 0 {
		return
	}
	w.p.open(name + " =")
	for _, key := range slices.Sorted(maps.Keys(entries)) {
		value := numberOrString(entries[key])
		if !hclsyntax.ValidIdentifier(key) {
			key = quote(key)
		}
		w.p.attr(key, value)
	}
	w.p.close()
}

// End returns the block's text.
func (w *BlockWriter) End() string {
	w.p.end()
	return w.p.objects[0].Text
}

func numberOrString(text string) string {
	if n, err := strconv.Atoi(text); err == nil && strconv.Itoa(n) == text {
		return text
	}
	return quote(text)
}
