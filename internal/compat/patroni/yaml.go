package patroni

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"
)

// The limits of a file. They also apply after its aliases are expanded.
const (
	maxSize   = 256 << 10
	maxValues = 10_000 // keys, values and lines of text
	maxDepth  = 50
)

// DataDirectory returns the data_dir of a patroni.yml, or "".
func DataDirectory(text string) string {
	values, _ := readYAML(text)
	server, _ := values["postgresql"].(map[string]any)
	dir, _ := server["data_dir"].(string)
	return dir
}

// readYAML reads a map as Patroni does. The library only builds the syntax tree, because its decoder
// is quadratic in the keys. An error is a predicate for the file's name.
func readYAML(text string) (map[string]any, error) {
	switch {
	case len(text) > maxSize:
		return nil, fmt.Errorf("is larger than %d KiB", maxSize>>10)
	case !utf8.ValidString(text):
		return nil, errors.New("is not valid UTF-8; convert it")
	case regexp.MustCompile(`%TAG[ \t]+!`).MatchString(text): // the library would copy its prefix for every use
		return nil, errors.New("has a %TAG directive; remove that")
	}
	var root, next yaml.Node
	decoder := yaml.NewDecoder(strings.NewReader(text))
	if err := decoder.Decode(&root); errors.Is(err, io.EOF) {
		return nil, nil
	} else if err != nil { // its message may quote a password
		return nil, invalidAt(cmp.Or(regexp.MustCompile(`line \d+`).FindString(err.Error()), "an unknown line"))
	}
	for err := decoder.Decode(&next); !errors.Is(err, io.EOF); err = decoder.Decode(&next) {
		if err != nil || next.Content[0].ShortTag() != "!!null" {
			return nil, errors.New("has text after its first YAML document; remove that")
		}
	}
	var x expansion
	values, isMap := x.value(root.Content[0], 0).(map[string]any)
	x.require(isMap, &root)
	if x.err != nil {
		return nil, x.err
	}
	return values, nil
}

func invalidAt(line string) error {
	return fmt.Errorf("is not a valid YAML map at %s; check the indentation and quotes", line)
}

// expansion turns a syntax tree into values, until its first error. Each alias gets its own copy.
type expansion struct {
	values, bytes int
	err           error
}

func (x *expansion) require(valid bool, n *yaml.Node) {
	if !valid && x.err == nil {
		x.err = invalidAt(fmt.Sprint("line ", n.Line))
	}
}

// spend counts a node, and reports whether to go on.
func (x *expansion) spend(n *yaml.Node, depth int) bool {
	if x.err != nil {
		return false
	}
	x.values += 1 + strings.Count(n.Value, "\n")
	x.bytes += len(n.Value)
	if x.values > maxValues || x.bytes > maxSize || depth > maxDepth {
		x.err = fmt.Errorf("exceeds %d keys and values, %d levels or %d KiB at line %d, counting each use of an alias; remove unused entries",
			maxValues, maxDepth, maxSize>>10, n.Line)
	}
	return x.err == nil
}

func (x *expansion) value(n *yaml.Node, depth int) any {
	n = cmp.Or(n.Alias, n)
	if !x.spend(n, depth) {
		return nil
	}
	switch n.Kind {
	case yaml.MappingNode:
		return x.mapping(n, depth)
	case yaml.SequenceNode:
		var items []any
		for i := 0; i < len(n.Content) && x.err == nil; i++ {
			items = append(items, x.value(n.Content[i], depth+1))
		}
		return items
	}
	return x.scalar(n)
}

// mapping lets the last of two equal keys win, and any key over those that "<<" merges.
func (x *expansion) mapping(n *yaml.Node, depth int) map[string]any {
	merged, own := map[string]any{}, map[string]any{}
	for pair := range slices.Chunk(n.Content, 2) {
		key := cmp.Or(pair[0].Alias, pair[0])
		x.require(key.Kind == yaml.ScalarNode, key)
		if !x.spend(key, depth) {
			return nil
		}
		value := x.value(pair[1], depth+1)
		if key.ShortTag() != "!!merge" {
			own[key.Value] = value
			continue
		}
		sources, isList := value.([]any)
		if !isList {
			sources = []any{value}
		}
		for _, source := range slices.Backward(sources) {
			values, isMap := source.(map[string]any)
			x.require(isMap, key)
			maps.Copy(merged, values)
		}
	}
	maps.Copy(merged, own)
	return merged
}

func (x *expansion) scalar(n *yaml.Node) (value any) {
	x.require(n.Decode(&value) == nil, n)
	switch value.(type) {
	case time.Time:
		return n.Value
	case string:
		if isPlain := n.Style == 0; isPlain && (isOn(n.Value) || isOff(n.Value)) { // Patroni reads YAML 1.1
			return isOn(n.Value)
		}
		x.require(n.ShortTag() == "!!str", n) // Patroni refuses tags such as !vault
	}
	return value
}
