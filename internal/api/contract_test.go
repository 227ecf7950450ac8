package api

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"linuxha/client"
)

func TestUnknownRoutesAnswerInJSON(t *testing.T) {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /v1/status", func(http.ResponseWriter, *http.Request) {})
	for path, want := range map[string]int{"/v1/status": 405, "/v1/none": 404} {
		w := httptest.NewRecorder()
		refuseUnrouted(mux).ServeHTTP(w, httptest.NewRequest("POST", path, nil))
		var a client.Answer
		if err := json.Unmarshal(w.Body.Bytes(), &a); err != nil || w.Code != want || a.Error.Kind != client.RefusedNoRoute {
			t.Error(path, w.Code, w.Body)
		}
	}
}

func TestQuerySwitches(t *testing.T) {
	for value, want := range map[string]bool{"": false, "0": false, "1": true} {
		if isOn(httptest.NewRequest("GET", "/?watch="+value, nil), "watch") != want {
			t.Errorf("watch=%s is not %v", value, want)
		}
	}
}

func TestOpenAPIRequiresOnlyOfResponses(t *testing.T) {
	types := openAPI()["components"].(object)["schemas"].(schemas)
	if status, order := types["api.Status"]["required"], types["api.Order"]["required"]; status == nil || order != nil {
		t.Error(status, order)
	}
}

func TestOpenAPIEnumsAreComplete(t *testing.T) {
	files, err := filepath.Glob("../../client/*.go")
	if err != nil {
		t.Fatal(err)
	}
	constant, declared := regexp.MustCompile(`(?m)^\t\w+ +(\w+) += "(.*?)"`), map[string][]string{}
	for _, file := range files {
		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range constant.FindAllStringSubmatch(string(source), -1) {
			declared[m[1]] = append(declared[m[1]], m[2])
		}
	}
	for typ := range enums() {
		if got, _ := (schemas{}).of(typ)["enum"].([]string); len(got) == 0 || !slices.Equal(got, declared[typ.Name()]) {
			t.Errorf("the schema of %v lists %q, but the client declares %q", typ, got, declared[typ.Name()])
		}
	}
}
