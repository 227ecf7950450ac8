package api

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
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
