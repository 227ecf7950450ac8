package api

import (
	"net/http"

	"linuxha/internal/cluster"
)

// Caller is who has sent a request.
type Caller struct {
	Name string             `json:"name"`
	Role cluster.AccessRole `json:"role"`
}

// callerOf returns who has sent r. Only root can open the socket.
func callerOf(*http.Request) Caller { return Caller{Name: "root", Role: cluster.Admin} }
