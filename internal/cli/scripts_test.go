package cli

import (
	"strings"
	"testing"

	"linuxha/client"
)

// Scripts act on a "yes, it is stopped": it is never said of what may run.
func TestVerdicts(t *testing.T) {
	one := func(id string, on ...client.Instance) client.Resource {
		return client.Resource{ID: id, Kind: "primitive", On: on}
	}
	s := &client.Status{Quorate: true, Nodes: []client.Node{{Name: "a", State: "online"}, {Name: "b", State: "online", Standby: true}, {Name: "c", State: "unclean"}}}
	s.Resources = []client.Resource{
		one("lost", client.Instance{Node: "c", Unknown: true}),
		one("db", client.Instance{Node: "a", Role: "promoted"}, client.Instance{Node: "b", Role: "started"}),
		one("stuck", client.Instance{Node: "a", Failed: "stop"}),
		{ID: "coming", Kind: "primitive", Starting: []string{"a"}},
		{ID: "half", Kind: "group", Members: []client.Resource{one("up", client.Instance{Node: "a"}), one("down")}},
	}
	for want, questions := range map[string]string{
		answerYes:     "lost stopped a, db promoted a, db unpromoted b, db started, down stopped, stuck failed, b standby",
		answerNo:      "db promoted b, half started, half stopped, stuck stopped, stuck started, coming stopped, coming started, c online, a maintenance",
		answerUnknown: "lost stopped, lost started, c offline",
		"":            "dbb started, db started d, db online, a online b",
	} {
		for question := range strings.SplitSeq(questions, ", ") {
			words := append(strings.Fields(question), "")
			if v, err := judgeState(s, words[0], words[1], words[2]); v.Answer != want || isUsage(err) != (want == "") {
				t.Errorf("%s: %v, %v; want %q", question, v, err, want)
			}
		}
	}
	s.Services = []client.ServiceStatus{{ID: "db", State: client.ServiceDown, On: []string{"a"}}}
	if v, _ := judgeState(s, "db", "started", ""); v.Answer != answerYes || !strings.Contains(v.Text, "its service is down") {
		t.Errorf("while it runs and does not serve: %v", v)
	}
	s.Quorate = false
	if v, _ := judgeState(s, "db", "promoted", "a"); v.Answer != answerUnknown {
		t.Errorf("without quorum: %v", v)
	}
}

func TestCheckIsOneLine(t *testing.T) {
	c := examine(&client.Status{Quorate: true, Problems: []client.Warning{{Severity: "error", Text: "worst"}, {Severity: "warning", Text: "a|b\nc"}}}, nil)
	if line := c.line(); c.Code != checkCritical || !strings.Contains(line, "worst []; a/b c") || strings.Count(line, "|") != 1 {
		t.Errorf("%d: %s", c.Code, line)
	}
}
