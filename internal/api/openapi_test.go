package api

import (
	"encoding/json"
	"flag"
	"fmt"
	"strings"
	"testing"

	"linuxha/internal/testbed/golden"
)

var updateGolden = flag.Bool("update", false, "add new entries to testdata/openapi.txt")

// Clients are generated from the document, so even the names of its schemas must stay.
func TestOpenAPIOnlyGrows(t *testing.T) {
	text, err := json.Marshal(openAPI())
	if err != nil {
		t.Fatal(err)
	}
	var document any
	if err := json.Unmarshal(text, &document); err != nil {
		t.Fatal(err)
	}
	file := golden.File{Path: "testdata/openapi.txt", Update: *updateGolden}
	if err := file.Check(flatten("", document)); err != nil {
		t.Error(err)
	}
}

// flatten returns a line for each value in a document. It leaves out prose, and the order of lists.
func flatten(path string, value any) (lines []string) {
	switch value := value.(type) {
	case object:
		if len(value) == 0 {
			return flatten(path, "{}")
		}
		if value["in"] != nil && strings.HasSuffix(path, " parameters") {
			path = fmt.Sprintf("%s %s", path, value["name"])
		}
		for key, member := range value {
			_, isText := member.(string)
			isProse := isText && (key == "description" || key == "summary")
			if !isProse {
				lines = append(lines, flatten(path+" "+key, member)...)
			}
		}
	case []any:
		for _, element := range value {
			lines = append(lines, flatten(path, element)...)
		}
	default:
		path = strings.TrimPrefix(path, " components")
		lines = append(lines, fmt.Sprintf("%s = %v", strings.TrimSpace(path), value))
	}
	return lines
}
