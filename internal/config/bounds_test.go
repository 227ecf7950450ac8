package config

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"linuxha/internal/cluster"
)

// bothForms returns a configuration whose one parameter is an expression, natively and as JSON.
func bothForms(expression string) []Source {
	template, _ := json.Marshal("${" + expression + "}")
	return []Source{
		{"a.hcl", fmt.Appendf(nil, "resource \"r\" {\n agent = \"ocf:heartbeat:Dummy\"\n params = { fake = %s }\n}\n", expression)},
		{"a.json", fmt.Appendf(nil, "{\"resource\": {\"r\": {\n\"agent\": \"ocf:heartbeat:Dummy\",\n\"params\": {\"fake\": %s}}}}", template)},
	}
}

func TestExpensiveExpressionsAreRefused(t *testing.T) {
	nest := func(open, inner, end string, n int) string {
		return strings.Repeat(open, n) + inner + strings.Repeat(end, n)
	}
	const ten, steps, magnitude = "[0,1,2,3,4,5,6,7,8,9]", "more than 2000000 steps", "outside the range"
	loops := nest("[for x in "+ten+" : ", "x", "]", 9)
	for name, x := range map[string]struct{ expression, want string }{
		"brackets":               {nest("(", "1", ")", 5000), "deeper than 100"},
		"closed only in strings": {nest(`["]",`, "1", "]", 5000), "deeper than 100"},
		"interpolations":         {nest(`"${`, "1", `}"`, 5000), "deeper than 100"},
		"conditions":             {nest("true?1:", "1", "", 5000), "more than 1000 operators"},
		"a sum":                  {nest("1+", "1", "", 5000), "more than 1000 operators"},
		"signs":                  {nest("-", "1", "", 5000), "more than 1000 operators"},
		"indexes":                {nest("", "[]", "[0+0]", 5000), "more than 1000 operators"},
		"directives":             {`"` + nest("%{if true}", "", "%{endif}", 5000) + `"`, "more than 1000 operators"},
		"digits":                 {strings.Repeat("1", 5000), "more than 400 digits"},
		"a large exponent":       {"1e99999999", magnitude},
		"a small exponent":       {`"x${1e-99999999}"`, magnitude},
		"an exponent in text":    {`"1e99999999" % 7`, magnitude},
		"an exponent as index":   {`[1]["1e99999999"]`, magnitude},
		"a product":              {nest("1e300*", "1", "", 900), magnitude},
		"loops":                  {loops, steps},
		"loops in a key":         {"{(" + loops + ") = 1}", steps},
		"loops in an argument":   {"file(" + loops + ")", steps},
		"loops in a splat":       {"[[1]][*][-" + loops + "[0]]", steps},
		"loops of errors":        {nest("[for x in "+ten+" : ", "y", "]", 9), steps},
		"loops in a template":    {`"` + nest("%{for x in "+ten+"}", "x", "%{endfor}", 9) + `"`, steps},
		"text that doubles":      {nest("[for x in ", `["x"]`, ` : "${x}${x}"]`, 60), steps},
		"lists that double":      {nest("[for x in ", `["x"]`, ` : [x, x]]`, 60), steps},
		"wide branches":          {"true ? [" + strings.Repeat("true,", 50000) + "] : []", steps},
	} {
		for _, s := range bothForms(x.expression) {
			_, err := Parse(s)
			if all := Errors(err); len(all) != 1 || !strings.Contains(all[0].Summary, x.want) || all[0].Line != 3 {
				t.Errorf("%s in %s: %.300v; want only %q, in line 3", name, s.Name, err, x.want)
			}
		}
	}
}

func TestLargeSourcesAreRefused(t *testing.T) {
	for _, x := range []struct{ name, text, want string }{
		{"a.hcl", "a = [" + strings.Repeat("1,", maxTokens) + "]", "more than 2000000 words"},
		{"a.hcl", strings.Repeat("a = 1\n", 1000), "and 899 more errors"},
		{"a.json", strings.Repeat("[", 5000), "deeper than 100"},
		{"a.json", "[,," + strings.Repeat("[", 1<<20), "invalid JSON"},
		{"a.json", `{"cluster": {"a": {"detection": 1e99999999}}}`, "outside the range"},
	} {
		if _, err := Parse(Source{x.name, []byte(x.text)}); err == nil || !strings.Contains(err.Error(), x.want) {
			t.Errorf("%.20q: %.300v; want %q", x.text, err, x.want)
		}
	}
}

func TestOrdinaryExpressionsAreEvaluated(t *testing.T) {
	for expression, want := range map[string]string{
		`"%{for i, x in ["a", "b"]}${i}${x}%{endfor}"`:       "0a1b",
		`[for x in [1, 2, 3] : x * "2" if x > 1][1]`:         "6",
		`{ for k, v in { a = 1, ("b") = 2 } : k => -v }.b`:   "-2",
		`([{ a = 1 }, { a = 2 }][*].a)[1 < 2 ? 1 : 0]`:       "2",
		`{ null = "x" }["null"]`:                             "x",
		`"` + strings.Repeat("([{-", 2000) + `"`:             strings.Repeat("([{-", 2000),
		"/* " + strings.Repeat("[8, 17[ --", 2000) + " */ 1": "1",
		`"1e99999999"`: "1e99999999",
	} {
		for _, s := range bothForms(expression) {
			if cfg, err := Parse(s); err != nil || cluster.Value(cfg.Resources[0].Params, "fake") != want {
				t.Errorf("%.60s in %s: %+.200v (%v)", expression, s.Name, cfg, err)
			}
		}
	}
}

func TestALargeConfigurationIsWithinTheLimits(t *testing.T) {
	var text strings.Builder
	for i := range 6000 {
		fmt.Fprintf(&text, "# hours [8, 17[\nresource \"r%d\" {\n agent = \"ocf:heartbeat:Dummy\"\n params = { a = -1, b = \"10.0.0.1/24\", c = [1][0] }\n}\n", i)
	}
	if _, err := Parse(Source{"a.hcl", []byte(text.String())}); err != nil {
		t.Error(err)
	}
}

// FuzzExpression: metering ends every evaluation, and changes no result.
func FuzzExpression(f *testing.F) {
	for _, seed := range []string{`[for x in [1, 2] : "${x}a" if x > 1][0]`, `true ? 1e3 % 7 : -1`, `{ a = [{ b = 1 }] }.a[*].b[0]`, `"%{if true}a%{endif}"`, `file("/a")`} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		for _, s := range bothForms(text) {
			Parse(s)
		}
		b := &budget{}
		if checkBounds(Source{Text: []byte(text)}) != nil {
			return
		}
		e, diags := hclsyntax.ParseExpression([]byte(text), "", hcl.InitialPos)
		if diags.HasErrors() {
			return
		}
		got, gotDiags := b.evaluate(e, evalContext)
		if b.exceeded != nil {
			return
		}
		want, wantDiags := e.Value(evalContext)
		if gotDiags.HasErrors() != wantDiags.HasErrors() || !strings.Contains(text, "file") && got.GoString() != want.GoString() {
			t.Errorf("%#v (%v), but without metering %#v (%v)", got, gotDiags, want, wantDiags)
		}
	})
}
