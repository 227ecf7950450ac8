package alert

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf16"

	"linuxha/internal/cluster"
	"linuxha/internal/view/health"
)

// serve makes a mock the only recipient. The mock refuses a request by returning an error.
func (w *world) serve(t *testing.T, agent string, mock func(r *http.Request, body []byte) error) {
	w.serveHTTP(t, agent, func(out http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if err := mock(r, body); err != nil || r.Method != http.MethodPost || r.Header.Get("Content-Type") != "application/json" {
			t.Errorf("%s refuses %s %.300s: %v", agent, r.Method, body, err)
			out.WriteHeader(http.StatusBadRequest)
		}
	})
}

const routingKey = "from /routing/key"

func (w *world) serveHTTP(t *testing.T, agent string, handler http.HandlerFunc) {
	server := httptest.NewServer(http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		w.mu.Lock()
		defer w.mu.Unlock()
		handler(out, r)
	}))
	t.Cleanup(server.Close)
	w.state.Config.Alerts = []cluster.Alert{{
		ID: "hook", Path: agent, Recipients: []cluster.Recipient{{Value: server.URL + "/hooks/s3cret?sig=s1gnature"}},
		Params: []cluster.AttrSet{{Pairs: []cluster.NVPair{{Name: "routing_key", File: "/routing/key"}}}},
	}}
}

// The mocks return what a reader of the channel sees, and an error for anything that the
// service would refuse or interpret.
var chats = map[string]func(*http.Request, []byte) (string, error){
	cluster.AlertSlack: func(_ *http.Request, body []byte) (string, error) {
		m := struct {
			Text   string
			Mrkdwn bool
		}{Mrkdwn: true}
		if err := json.Unmarshal(body, &m); err != nil || m.Text == "" || m.Mrkdwn || strings.ContainsAny(m.Text, "<>") {
			return "", fmt.Errorf("no text, or markup (%v)", err)
		}
		return strings.NewReplacer("&amp;", "&", "&lt;", "<", "&gt;", ">").Replace(m.Text), nil
	},
	cluster.AlertDiscord: func(r *http.Request, body []byte) (string, error) {
		var m struct {
			Content  string
			Mentions struct{ Parse []string } `json:"allowed_mentions"`
		}
		err := json.Unmarshal(body, &m)
		escaped := regexp.MustCompile(`\\([^\w\s]|_)`)
		switch length := len(utf16.Encode([]rune(m.Content))); {
		case err != nil || length == 0 || length > 2000:
			return "", fmt.Errorf("content has %d characters (%v)", length, err)
		case m.Mentions.Parse == nil || len(m.Mentions.Parse) > 0 || strings.ContainsAny(escaped.ReplaceAllString(m.Content, ""), "*_~`|[<@\\"):
			return "", fmt.Errorf("mentions or markup")
		case r.FormValue("wait") != "true" || r.FormValue("sig") == "":
			return "", fmt.Errorf("query %s", r.URL.RawQuery)
		}
		return escaped.ReplaceAllString(m.Content, "$1"), nil
	},
	cluster.AlertTeams: func(_ *http.Request, body []byte) (string, error) {
		var m struct {
			Type        string
			Attachments []struct {
				ContentType string
				Content     struct {
					Type, Version string
					Body          []struct {
						Type    string
						Inlines []struct{ Type, Text string }
					}
				}
			}
		}
		if err := json.Unmarshal(body, &m); err != nil || m.Type != "message" || len(m.Attachments) != 1 || len(body) > 28_000 {
			return "", fmt.Errorf("no message with one card (%v)", err)
		}
		card := m.Attachments[0]
		if card.ContentType != "application/vnd.microsoft.card.adaptive" || card.Content.Type != "AdaptiveCard" || card.Content.Version < "1.2" {
			return "", fmt.Errorf("no Adaptive Card with rich text")
		}
		var lines []string
		for _, block := range card.Content.Body {
			if block.Type != "RichTextBlock" || block.Inlines[0].Type != "TextRun" || strings.Contains(block.Inlines[0].Text, "{{DATE(") {
				return "", fmt.Errorf("markup")
			}
			lines = append(lines, strings.ReplaceAll(block.Inlines[0].Text, "\u200b", ""))
		}
		return strings.Join(lines, "\n"), nil
	},
}

func TestChatsShowTextAsItIs(t *testing.T) {
	const said = "<!channel> @everyone <@1> *a* _b_ `c` ||d|| [e](https://example.org) &lt; \\* \" {{DATE(2026-01-01T00:00:00Z)}}"
	for agent, mock := range chats {
		t.Run(agent, func(t *testing.T) {
			w, shown := newWorld(t), make(chan string, 1)
			w.serve(t, agent, func(r *http.Request, body []byte) error {
				text, err := mock(r, body)
				shown <- text
				return err
			})
			send := func(notices ...*cluster.Notice) string {
				must(t, w.courier("a").send(t.Context(), w.state, w.state.Config.Destinations()[0], notices...))
				return <-shown
			}
			n := cluster.Notice{Kind: cluster.NoticeTrouble, Severity: "error", Summary: said, Hint: "run\n*it*"}
			n.Details = map[string]string{health.RunbookDetail: "/a.md#b-c"}
			if got := send(&n); got != "[c] ERROR: "+said+"\nrun *it*\nRunbook: /a.md#b-c" {
				t.Errorf("a problem: %q", got)
			}
			if got := send(new(n.Resolved(w.now))); got != "[c] RESOLVED: "+said {
				t.Errorf("its end: %q", got)
			}
			for _, letter := range []string{"x", "*", "&", "😀"} {
				n.Summary = strings.Repeat(letter, 5000)
				if got := send(slices.Repeat([]*cluster.Notice{&n}, maxDigest)...); !strings.Contains(got, "200 messages") || !strings.HasSuffix(got, "more; see 'ha events'") {
					t.Errorf("a digest: %q", got)
				}
			}
		})
	}
}

func TestPagerDutyResolvesWhatItTriggered(t *testing.T) {
	w, open := newWorld(t), map[string]string{}
	w.serve(t, cluster.AlertPagerDuty, func(_ *http.Request, body []byte) error {
		var e struct {
			Routing string `json:"routing_key"`
			Action  string `json:"event_action"`
			Key     string `json:"dedup_key"`
			Payload struct{ Summary, Source, Severity, Class string }
		}
		err := json.Unmarshal(body, &e)
		switch p := e.Payload; {
		case err != nil || e.Routing != routingKey || e.Key == "" || len(e.Key) > 255:
			return fmt.Errorf("invalid keys (%v)", err)
		case e.Action == "resolve":
			delete(open, e.Key)
		case e.Action != "trigger" || p.Summary == "" || len(p.Summary) > 1024 || p.Source == "" || !slices.Contains([]string{"critical", "error", "warning", "info"}, p.Severity):
			return fmt.Errorf("invalid event")
		default:
			open[e.Key] = p.Class
		}
		return nil
	})
	change := func(kind cluster.NoticeKind, count int) {
		for i := range count {
			w.now = w.now.Add(time.Second)
			n := cluster.Notice{Kind: cluster.NoticeTrouble, Code: fmt.Sprint("p", i), Severity: "error", Summary: strings.Repeat("😀", 400)}
			c := cluster.OutboxChange{Trouble: &n}
			if kind == cluster.NoticeResolved {
				c = cluster.OutboxChange{Resolved: &n}
			}
			w.courier("a").commit(t.Context(), c)
		}
	}
	change(cluster.NoticeTrouble, flood+2)
	if w.run(t, w.courier("a")); len(open) != flood+2 {
		t.Fatalf("open: %v", open)
	}
	change(cluster.NoticeResolved, flood+1)
	w.leader = "b"
	if w.run(t, w.courier("b")); len(open) != 1 || !strings.Contains(fmt.Sprint(open), fmt.Sprint(":p", flood+1)) {
		t.Errorf("open: %v", open)
	}
}

func TestRefusalHasTheReasonAndNoSecret(t *testing.T) {
	const status = "400 Bad Request"
	for body, want := range map[string]string{
		"invalid_payload\n":                       status + ": invalid_payload",
		"cannot POST /hooks/s3cret":               status,
		"bad signature s1gnature":                 status,
		`{"errors": ["from \/routing\/key: no"]}`: status,
		strings.Repeat(" ", 996) + "s3cret":       status,
	} {
		w := newWorld(t)
		w.serveHTTP(t, cluster.AlertPagerDuty, func(out http.ResponseWriter, _ *http.Request) {
			out.WriteHeader(http.StatusBadRequest)
			io.WriteString(out, body)
		})
		var log bytes.Buffer
		c := w.courier("a")
		c.Log = slog.New(slog.NewTextHandler(&log, nil))
		w.raise("one")
		w.run(t, c)
		if got := w.state.Outbox.Delivery(c.id).Error; !strings.HasSuffix(got, want) || !strings.HasSuffix(log.String(), want+"\"\n") {
			t.Errorf("%q: status %q, log %q", body, got, &log)
		}
	}
}

func TestAClosedChannelGivesItsReason(t *testing.T) {
	w := newWorld(t)
	w.serveHTTP(t, cluster.AlertSlack, func(out http.ResponseWriter, _ *http.Request) {
		http.Error(out, "channel_is_archived", http.StatusGone)
	})
	c := w.courier("a")
	w.raise("one")
	w.run(t, c)
	if d := w.state.Outbox.Delivery(c.id); !strings.HasSuffix(d.Error, "410 Gone: channel_is_archived") || d.Dropped != 0 {
		t.Errorf("%+v", d)
	}
}

func TestServicesWaitForAllNodes(t *testing.T) {
	for _, agent := range []string{cluster.AlertSlack, cluster.AlertTeams, cluster.AlertDiscord, cluster.AlertPagerDuty} {
		change := cluster.Command{Config: &cluster.ConfigChange{Config: cluster.Config{Alerts: []cluster.Alert{{Path: agent}}}}}
		older, current := cluster.State{Format: cluster.FormatAlertServices - 1}, cluster.State{Format: cluster.Format}
		if older.TooNew(&change) == nil || current.TooNew(&change) != nil {
			t.Errorf("%s: %v before the format, %v with it", agent, older.TooNew(&change), current.TooNew(&change))
		}
	}
}

func TestRetryAfter(t *testing.T) {
	for header, want := range map[string]time.Duration{"120": 2 * time.Minute, "86400": maxRetryAfter, "Fri, 31 Dec 2100 23:59:59 GMT": maxRetryAfter, "soon": time.Second} {
		w := newWorld(t)
		w.serveHTTP(t, cluster.AlertSlack, func(out http.ResponseWriter, _ *http.Request) {
			out.Header().Set("Retry-After", header)
			out.WriteHeader(http.StatusTooManyRequests)
		})
		c := w.courier("a")
		w.raise("one")
		if w.run(t, c); c.retry.Sub(w.now) != want || w.state.Outbox.Delivery(c.id).Dropped > 0 {
			t.Errorf("%s: the pause is %s, want %s", header, c.retry.Sub(w.now), want)
		}
	}
}
