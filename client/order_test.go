package client

import (
	"encoding/json"
	"io"
	"net/http"
	"reflect"
	"strings"
	"testing"
)

// To the daemon, no list allows any silent node to be excluded, and an empty list allows none.
func TestForceQuorumSendsTheConfirmedNodes(t *testing.T) {
	var sent Request
	c := NewClient("unused")
	c.http.Transport = roundTripper(func(r *http.Request) (*http.Response, error) {
		sent = Request{}
		err := json.NewDecoder(r.Body).Decode(&sent)
		return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader("{}"))}, err
	})
	for _, tt := range []struct{ confirmed, want []string }{{nil, []string{}}, {[]string{"b"}, []string{"b"}}} {
		_, _, err := c.ForceQuorumWithout(t.Context(), "admin", tt.confirmed)
		if want := (Request{By: "admin", ForceQuorum: true, Vouched: tt.want}); err != nil || !reflect.DeepEqual(sent, want) {
			t.Errorf("confirmed %q: sent %#v, error %v", tt.confirmed, sent, err)
		}
	}
	_, _, err := c.ForceQuorum(t.Context(), "admin", true)
	if want := (Request{By: "admin", ForceQuorum: true, Ask: true}); err != nil || !reflect.DeepEqual(sent, want) {
		t.Errorf("the question: sent %#v, error %v", sent, err)
	}
}
