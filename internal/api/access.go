package api

import (
	"net/http"

	"linuxha/client"
	"linuxha/internal/cluster"
)

// NewToken returns a token for the API, and its hash. Its prefix lets people and scanners for
// leaked secrets recognise it.
func NewToken() (token, hash string) { return newSecret("hat_") }

func (s *server) whoami(w http.ResponseWriter, r *http.Request) {
	answer(w, http.StatusOK, callerOf(r).Caller)
}

func (s *server) access(w http.ResponseWriter, _ *http.Request) {
	state, _ := s.State()
	answer(w, http.StatusOK, client.AccessView{Rights: append([]cluster.Right{}, state.Rights()...), Open: append([]string{}, state.Access.Open...)})
}

func (s *server) grant(w http.ResponseWriter, r *http.Request) {
	var g client.Grant
	if !decode(w, r, &g) {
		return
	}
	o, token := client.Order{Do: "access-grant", Right: &g}, ""
	if g.Kind == cluster.TokenRight {
		token, o.TokenHash = NewToken()
	}
	a, err := s.give(r.Context(), o)
	if err != nil {
		refuseOrder(w, err)
		return
	}
	answer(w, http.StatusOK, client.Granted{Right: a.Result.Rights[0], Token: token})
}

func (s *server) revoke(w http.ResponseWriter, r *http.Request) {
	right := &cluster.Right{Kind: cluster.RightKind(r.PathValue("kind")), Name: r.PathValue("name")}
	s.carryOut(w, r, client.Request{Commands: []cluster.Command{{Access: &cluster.AccessChange{Revoke: right}}}})
}

func (s *server) setOpen(w http.ResponseWriter, r *http.Request) {
	o := client.Order{Do: "access-open", Part: r.PathValue("part")}
	if r.Method == http.MethodDelete {
		o.Do = "access-close"
	}
	a, err := s.give(r.Context(), o)
	answerUnless(w, a, err)
}
