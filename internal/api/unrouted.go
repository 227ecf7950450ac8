package api

import (
	"net/http"
	"strings"

	"linuxha/client"
	"linuxha/internal/core/event"
)

// refuseUnrouted answers an unknown path or method of the API in JSON.
func refuseUnrouted(mux *http.ServeMux) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, pattern := mux.Handler(r); pattern == "" && strings.HasPrefix(r.URL.Path, "/v1/") {
			w = unrouted{w}
		}
		mux.ServeHTTP(w, r)
	})
}

// unrouted keeps the status and the Allow header of ServeMux, and replaces its text.
type unrouted struct{ http.ResponseWriter }

func (u unrouted) WriteHeader(code int) {
	answer(u.ResponseWriter, code, client.Answer{Error: event.Refuse(client.RefusedNoRoute, "the API has no route with this path and method")})
}

func (unrouted) Write(text []byte) (int, error) { return len(text), nil }
