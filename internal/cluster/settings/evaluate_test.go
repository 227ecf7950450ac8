package settings

import (
	"math"
	"testing"
	"time"
)

// Values of files that were written for Pacemaker mean what crm_simulate 2.1.5 takes
// them for.
func TestMilliseconds(t *testing.T) {
	for text, want := range map[string]int64{
		"": 0, "20": 20_000, "20s": 20_000, "1.9s": 1000, "5min": 300_000, " 3 m ": 180_000, "2h": 7_200_000,
		"1500ms": 1500, "2000us": 2, "PT1M30S": 90_000, "P1D": 86_400_000, "7d": 0, "soon": 0, "-5": 0, "10 SEC": 10_000,
		"30 seconds": 30_000, "2 mins": 120_000, "1 hour": 3_600_000, "100 milliseconds": 6_000_000, "5000 usecs": 5, "1h30m": 3_600_000,
		"P1M": 30 * 86_400_000, "P1DT12H": 36 * 3_600_000, "1 day": 0, "5;": 0, "P": 0,
	} {
		if got := Milliseconds(text); got != want {
			t.Errorf("%q: %d ms, want %d", text, got, want)
		}
	}
	for text, want := range map[string]int64{
		"": 20_000, "bad": 20_000, "-5": 20_000, "1d": 20_000, "PT2M": 120_000, "P30D": 20_000, "0": 0, "100us": 0, "1.9s": 1000, "30 s": 30_000,
		"2147483647ms": math.MaxInt32, "2147483648ms": 20_000,
	} {
		if got := readTimeout(text).Milliseconds(); got != want {
			t.Errorf("timeout %q: %d ms, want %d", text, got, want)
		}
	}
	for ms, want := range map[int64]int64{0: 0, 1: 1, 499: 1, 1499: 1, 1500: 2} {
		if got := Seconds(ms); got != want {
			t.Errorf("%d ms: %d s, want %d", ms, got, want)
		}
	}
}

// Moments are what the iso8601 program of Pacemaker 2.1.5 takes them for, with
// TZ=JST-9.
func TestMoments(t *testing.T) {
	e := &Evaluator{Now: time.Date(2026, 7, 1, 12, 30, 0, 0, time.FixedZone("JST", 9*3600))}
	for text, want := range map[string]string{
		"2005-01-02":                "2005-01-02T00:00:00Z",
		"2005-001":                  "2005-01-01T00:00:00Z",
		"2005-W01-1":                "2005-01-03T00:00:00Z",
		"2005-1-2":                  "2005-01-02T00:00:00Z",
		"2005-07":                   "2005-01-07T00:00:00Z",
		"2005-366":                  "",
		"2005":                      "",
		"2005-W01":                  "",
		"2005-01-02 12:30":          "2005-01-02T03:30:00Z",
		"2026-07-01 4:00:00":        "2026-06-30T19:00:00Z",
		"2026-07-01T4":              "2026-06-30T19:00:00Z",
		"2026-07-01 24:00:00":       "2026-07-01T15:00:00Z",
		"2026-07-01 25:00:00":       "",
		"2026-07-01 04:00:00 -7:00": "2026-07-01T11:00:00Z",
		"T12:30":                    "2026-07-01T03:30:00Z",
		"epoch":                     "1970-01-01T00:00:00Z",
		"":                          "",
		"2005-01-02T12:30:15+02:00": "2005-01-02T10:30:15Z",
		"20050102T123015Z":          "2005-01-02T12:30:15Z",
		"2005-01-02 12:30:15 -01":   "2005-01-02T13:30:15Z",
		"12:30":                     "2026-07-01T03:30:00Z",
		"tomorrow":                  "",
		"2005-W60-1":                "",
	} {
		got := ""
		if at, ok := e.Moment(text); ok {
			got = at.UTC().Format(time.RFC3339)
		}
		if got != want {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}

// The calendar is that of the moment's own zone, also where hours begin at half past
// those of UTC.
func TestLocalCalendar(t *testing.T) {
	e := &Evaluator{Now: time.Date(2026, 7, 1, 1, 10, 0, 0, time.FixedZone("IST", 5*3600+1800))}
	if !e.dateHolds(&DateExpr{Operation: "date_spec", Spec: map[string]string{"hours": "1", "monthdays": "1"}}) {
		t.Error("it is not the first hour of the first day")
	}
	if got := e.Recheck.UTC().Format(time.RFC3339); got != "2026-06-30T20:30:00Z" {
		t.Errorf("looked at again at %s", got)
	}
}

func TestDateConditions(t *testing.T) {
	now := time.Date(2026, 7, 1, 12, 30, 0, 0, time.UTC) // a Wednesday
	tests := []struct {
		name    string
		x       DateExpr
		holds   bool
		recheck string // when time alone may change the outcome
	}{
		{"range", DateExpr{Operation: "in_range", Start: "2026-07-01", End: "2026-07-02"}, true, "2026-07-02T00:00:01Z"},
		{"not yet", DateExpr{Operation: "in_range", Start: "2026-07-01 13:00"}, false, "2026-07-01T13:00:00Z"},
		{"end is inside", DateExpr{Operation: "in_range", End: "2026-07-01 12:30"}, true, "2026-07-01T12:30:01Z"},
		{"duration", DateExpr{Operation: "in_range", Start: "2026-06-30", Duration: map[string]string{"days": "1"}}, false, ""},
		{"months end", DateExpr{Operation: "in_range", Start: "2026-05-31 12:31", Duration: map[string]string{"months": "1"}}, false, ""},
		{"day of the year", DateExpr{Operation: "in_range", Start: "2024-06-30 12:30", Duration: map[string]string{"years": "2"}}, true, "2026-07-01T12:30:01Z"},
		{"gt", DateExpr{Operation: "gt", Start: "2026-07-01 12:30"}, false, "2026-07-01T12:30:01Z"},
		{"lt", DateExpr{Operation: "lt", End: "2026-07-01 12:30"}, false, ""},
		{"hours", DateExpr{Operation: "date_spec", Spec: map[string]string{"hours": "9-16", "weekdays": "1-5"}}, true, "2026-07-01T13:00:00Z"},
		{"weekend", DateExpr{Operation: "date_spec", Spec: map[string]string{"weekdays": "6-"}}, false, "2026-07-02T00:00:00Z"},
		{"week", DateExpr{Operation: "date_spec", Spec: map[string]string{"weeks": "27", "months": "-7", "yeardays": "182"}}, true, "2026-07-02T00:00:00Z"},
		{"nothing", DateExpr{Operation: "in_range"}, false, ""},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			e := &Evaluator{Now: now}
			if got := e.dateHolds(&tt.x); got != tt.holds {
				t.Errorf("holds: %v, want %v", got, tt.holds)
			}
			recheck := ""
			if !e.Recheck.IsZero() {
				recheck = e.Recheck.Format(time.RFC3339)
			}
			if recheck != tt.recheck {
				t.Errorf("recheck at %q, want %q", recheck, tt.recheck)
			}
		})
	}
}

type attributes map[string]string

func (a attributes) Attribute(name string) (string, bool) {
	value, set := a[name]
	return value, set
}

func TestAttributeConditions(t *testing.T) {
	n := attributes{"load": "7", "rack": "A", "version": "1.10", "empty": ""}
	tests := []struct {
		attribute, operation, kind, value string
		want                              bool
	}{
		{"rack", "defined", "", "", true},
		{"empty", "defined", "", "", true},
		{"site", "not_defined", "", "", true},
		{"rack", "eq", "", "a", true},
		{"site", "ne", "", "x", true},
		{"site", "eq", "", "x", false},
		{"site", "lt", "", "x", false},
		{"load", "lt", "", "10", true},
		{"load", "lt", "string", "10", false},
		{"load", "gte", "number", "6.5", true},
		{"load", "gt", "", "6.5", true},
		{"version", "eq", "version", "1.10.0", true},
		{"version", "gt", "version", "1.9", true},
		{"version", "gt", "number", "1.9", false},
		{"rack", "lt", "integer", "b", true}, // no number: compared as text
	}
	for _, tt := range tests {
		x := &AttrExpr{Attribute: tt.attribute, Operation: tt.operation, Type: tt.kind, Value: tt.value}
		if got := attributeHolds(x, Context{Node: n}); got != tt.want {
			t.Errorf("%s %s %s %q: %v", tt.attribute, tt.operation, tt.kind, tt.value, got)
		}
	}
	if attributeHolds(&AttrExpr{Attribute: "rack", Operation: "defined"}, Context{}) {
		t.Error("without a node every attribute is unset")
	}
}

// Among blocks of one score the last one wins, the higher score before; a rule
// that fails takes its block away, and #default takes a value back.
func TestAttributeBlocks(t *testing.T) {
	pair := func(name, value string) NVPair { return NVPair{Name: name, Value: value} }
	never := &Rule{Conditions: []Condition{{Attribute: &AttrExpr{Attribute: "x", Operation: "defined"}}}}
	refs := NewReferences()
	refs.AddSets([]AttrSet{{ID: "shared", Pairs: []NVPair{{ID: "p", Name: "f", Value: "shared"}}}})
	e := &Evaluator{References: func() *References { return &refs }}
	got := Values{}
	e.Merge([]AttrSet{
		{Pairs: []NVPair{pair("a", "first"), pair("b", "first")}},
		{Score: 5, Pairs: []NVPair{pair("b", "high")}},
		{Pairs: []NVPair{pair("a", "last"), pair("c", "x")}},
		{Score: 9, Rule: never, Pairs: []NVPair{pair("a", "never")}},
		{Score: -1, Pairs: []NVPair{pair("c", "#default"), {Ref: "p", Name: "g"}}},
		{Ref: "shared"},
	}, Context{}, got)
	want := map[string]string{"a": "last", "b": "high", "f": "shared", "g": "shared"}
	for name, value := range want {
		if got[name] != value {
			t.Errorf("%s = %q, want %q", name, got[name], value)
		}
	}
	if len(got) != len(want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
