package daemon_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"linuxha/client"
)

// post sends an order, or asks for its preview.
func (n *node) post(token, path string, o client.Order) (code int, c struct {
	client.Consequences
	Error *client.Refusal
}) {
	n.t.Helper()
	body, _ := json.Marshal(o)
	response, err := n.httpsWith(n.t.Context(), token, "POST /v1/orders"+path, bytes.NewReader(body))
	if err != nil {
		n.t.Fatal(err)
	}
	defer response.Body.Close()
	if err := json.NewDecoder(response.Body).Decode(&c); err != nil {
		n.t.Fatal(err)
	}
	return response.StatusCode, c
}

func TestOrdersDoWhatTheirPreviewsSay(t *testing.T) {
	n := makeCluster(t, 17871, 1)[0]
	n.startService()
	operator, admin := n.grant("op", "--token", "--role", "operator"), n.grant("boss", "--token", "--role", "admin")
	give := func(token string, o client.Order, moves, state string) {
		t.Helper()
		n.must("wait")
		before := n.must("config", "show")
		code, c := n.post(token, "/preview", o)
		said := ""
		for _, m := range c.Moves {
			said += m.What
		}
		if code != 200 || said != moves || n.must("config", "show") != before {
			t.Fatalf("preview of %+v: %d %v, %q", o, code, c.Error, said)
		}
		o.Consent = c.Consent
		if code, c := n.post(token, "", o); code != 200 {
			t.Fatalf("%+v: %d %v", o, code, c.Error)
		}
		n.awaitService(state)
	}
	_, harmless := n.post(operator, "/preview", client.Order{Do: "start", Resource: "job"})
	give(operator, client.Order{Do: "stop", Resource: "job"}, "stop", "stopped")
	if code, _ := n.post(operator, "", client.Order{Do: "start", Resource: "job", Consent: harmless.Consent}); code != 412 {
		t.Errorf("with the consent to something else: %d", code)
	}
	give(operator, client.Order{Do: "start", Resource: "job"}, "start", "started")
	give(operator, client.Order{Do: "standby", Node: n.name, For: time.Hour}, "stop", "stopped")
	give(operator, client.Order{Do: "online", Node: n.name}, "start", "started")
	give(operator, client.Order{Do: "ban", Resource: "job", Node: n.name, Force: true}, "stop", "stopped")
	give(operator, client.Order{Do: "clear", Resource: "job"}, "start", "started")
	give(operator, client.Order{Do: "restart", Resource: "job"}, "restart", "started")
	for _, do := range []string{"maintenance", "maintenance-off", "cleanup"} {
		give(operator, client.Order{Do: do}, "", "started")
	}

	n.must("config", "set", "--yes", "template.t.agent=ocf:heartbeat:Dummy", "template.t.params.password=hidden-word")
	var draft client.Draft
	if _, text := n.ask(admin, "GET /v1/config/text"); json.Unmarshal([]byte(text), &draft) != nil || strings.Contains(text, "hidden-word") {
		t.Fatal(text)
	}
	draft.Text = strings.Replace(draft.Text, "600", "601", 1)
	give(admin, client.Order{Do: "apply", Draft: &draft, For: time.Hour}, "restart", "started")
	if text := n.must("config", "show"); !strings.Contains(text, "hidden-word") || !strings.Contains(text, "s3cret sleep 601") {
		t.Errorf("a secret is lost:\n%s", text)
	}
	for _, bad := range []struct {
		token string
		order client.Order
		want  string
	}{
		{admin, client.Order{Do: "apply", Draft: &draft}, "409 another configuration was applied"},
		{admin, client.Order{Do: "apply", Draft: &client.Draft{Text: "\nresource {"}}, "400 cluster.hcl:2"},
		{admin, client.Order{Do: "apply"}, "400 apply needs a draft"},
		{admin, client.Order{Do: "rollback", Revision: 9999}, "404"},
		{admin, client.Order{Do: "fence-confirm", Node: n.name}, "409"},
		{admin, client.Order{Do: "stop"}, "400 stop needs the field"},
		{admin, client.Order{Do: "standby", Node: "nobody"}, "404"},
		{admin, client.Order{Do: "dance"}, "400 there is no operation"},
		{operator, client.Order{Do: "ban", Resource: "job"}, "409 nothing was changed"},
		{operator, client.Order{Do: "standby", Node: n.name, IfSafe: true}, "409 nothing was changed"},
		{operator, client.Order{Do: "apply", Draft: &draft}, "403"},
		{operator, client.Order{Do: "fence", Node: n.name}, "403"},
	} {
		for _, path := range []string{"/preview", ""} {
			if code, c := n.post(bad.token, path, bad.order); !strings.HasPrefix(fmt.Sprint(code, c.Error), bad.want) {
				t.Errorf("%s%s: %d %v, want %s", bad.order.Do, path, code, c.Error, bad.want)
			}
		}
	}
	give(admin, client.Order{Do: "take-back"}, "restart", "started")
}
