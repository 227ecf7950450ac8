package api

import (
	"bytes"
	"compress/gzip"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestRootTakesProfiles(t *testing.T) {
	for path, unit := range map[string]string{"cpu?seconds=1": "nanoseconds", "goroutine": t.Name()} {
		answer := askForProfile(path)
		unpacked, err := gzip.NewReader(answer.Body)
		if err != nil {
			t.Fatalf("%s: status %d: %v", path, answer.Code, err)
		}
		if data, err := io.ReadAll(unpacked); err != nil || !bytes.Contains(data, []byte(unit)) {
			t.Errorf("%s: no %q in the profile (%v)", path, unit, err)
		}
	}
}

func TestProfilesThatAreRefused(t *testing.T) {
	newGuarded(t).expect(http.StatusForbidden, "admin", "GET /v1/profile/goroutine", nil)
	for path, want := range map[string]int{"cpu?seconds=0": 400, "cpu?seconds=301": 400, "cpu?seconds=1s": 400, "trace": 404} {
		if answer := askForProfile(path); answer.Code != want {
			t.Errorf("%s: %d %s", path, answer.Code, answer.Body)
		}
	}
}

func askForProfile(path string) *httptest.ResponseRecorder {
	answer := httptest.NewRecorder()
	NewHandler(starting{}).ServeHTTP(answer, httptest.NewRequest("GET", "/v1/profile/"+path, nil))
	return answer
}
