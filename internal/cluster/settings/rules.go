package settings

import (
	"cmp"
	"strconv"
	"strings"
)

// Context is what the conditions of a rule look at; nil members are unavailable, which
// makes conditions on a node see every attribute as unset.
type Context struct {
	Node Attributes
	// Own looks up a value of the resource that the rule is about: of its parameters
	// ("param") or of its meta-attributes ("meta").
	Own       func(source, name string) (value string, set bool)
	Agent     *Agent
	Operation string
	Interval  int64    // of the operation, in ms
	Matches   []string // submatches of a resource pattern: %0 to %9 in names of attributes
	// Files, if not nil, gets the path of each merged value that stands in a file.
	Files Values
}

// Attributes are those of a node.
type Attributes interface {
	Attribute(name string) (value string, set bool)
}

// Passes evaluates a rule (SCHEDULER.md 3). A nil rule passes. Conditions on dates note
// when they will change (RecheckAt).
func (e *Evaluator) Passes(rule *Rule, c Context) bool {
	if rule = e.Rule(rule); rule == nil || len(rule.Conditions) == 0 {
		return true
	}
	for i := range rule.Conditions {
		if e.holds(&rule.Conditions[i], c) == rule.Or {
			return rule.Or
		}
	}
	return !rule.Or
}

func (e *Evaluator) holds(cond *Condition, c Context) bool {
	switch {
	case cond.Attribute != nil:
		return attributeHolds(cond.Attribute, c)
	case cond.Date != nil:
		return e.dateHolds(cond.Date)
	case cond.Resource != nil:
		x := cond.Resource
		return c.Agent != nil && (x.Class == "" || x.Class == c.Agent.Class) && (x.Provider == "" || x.Provider == c.Agent.Provider) &&
			(x.Type == "" || x.Type == c.Agent.Type)
	case cond.Operation != nil:
		x := cond.Operation
		return c.Operation != "" && x.Name == c.Operation && (x.Interval == "" || Milliseconds(x.Interval) == c.Interval)
	case cond.Rule != nil:
		return e.Passes(cond.Rule, c)
	}
	return false
}

func attributeHolds(x *AttrExpr, c Context) bool {
	attr, attrSet := "", false
	if c.Node != nil {
		attr, attrSet = c.Node.Attribute(Submatches(x.Attribute, c.Matches))
	}
	switch x.Operation {
	case "defined":
		return attrSet
	case "not_defined":
		return !attrSet
	}
	value, valueSet := x.Value, true
	switch x.ValueSource {
	case "param", "meta":
		value, valueSet = "", false
		if c.Own != nil {
			value, valueSet = c.Own(x.ValueSource, x.Value)
		}
	}
	order := 0
	switch {
	case attrSet && valueSet:
		order = compareValues(attr, value, x.Type, x.Operation)
	case attrSet:
		order = 1
	case valueSet:
		order = -1
	}
	both := attrSet && valueSet
	switch x.Operation {
	case "eq":
		return order == 0
	case "ne":
		return order != 0
	case "lt":
		return both && order < 0
	case "lte":
		return both && order <= 0
	case "gt":
		return both && order > 0
	case "gte":
		return both && order >= 0
	}
	return false
}

// compareValues compares as the type says; "" is string for eq and ne, else
// integer, or number when a value has a point. What is no number is compared
// as a string.
func compareValues(a, b, kind, operation string) int {
	if kind == "" {
		switch {
		case operation == "eq" || operation == "ne":
			kind = "string"
		case strings.Contains(a, ".") || strings.Contains(b, "."):
			kind = "number"
		default:
			kind = "integer"
		}
	}
	switch kind {
	case "integer":
		x, _, okX := LeadingInt(a)
		y, _, okY := LeadingInt(b)
		if okX && okY {
			return cmp.Compare(x, y)
		}
	case "number":
		x, okX := leadingFloat(a)
		y, okY := leadingFloat(b)
		if okX && okY {
			return cmp.Compare(x, y)
		}
	case "version":
		return compareVersions(a, b)
	}
	return strings.Compare(strings.ToLower(a), strings.ToLower(b))
}

// leadingFloat reads the number at the beginning of text.
func leadingFloat(text string) (float64, bool) {
	t := strings.TrimSpace(text)
	for end := len(t); end > 0; end-- {
		if f, err := strconv.ParseFloat(t[:end], 64); err == nil {
			return f, true
		}
	}
	return 0, false
}

// compareVersions orders dotted versions part by part; a missing part is 0.
func compareVersions(a, b string) int {
	as, bs := strings.Split(a, "."), strings.Split(b, ".")
	for i := 0; i < len(as) || i < len(bs); i++ {
		var x, y int64
		if i < len(as) {
			x, _, _ = LeadingInt(as[i])
		}
		if i < len(bs) {
			y, _, _ = LeadingInt(bs[i])
		}
		if c := cmp.Compare(x, y); c != 0 {
			return c
		}
	}
	return 0
}

// Submatches replaces %0 to %9 by the submatches of a resource pattern.
func Submatches(text string, matches []string) string {
	if len(matches) == 0 || !strings.Contains(text, "%") {
		return text
	}
	var b strings.Builder
	for i := 0; i < len(text); i++ {
		if text[i] == '%' && i+1 < len(text) && '0' <= text[i+1] && text[i+1] <= '9' {
			if k := int(text[i+1] - '0'); k < len(matches) {
				b.WriteString(matches[k])
			}
			i++
			continue
		}
		b.WriteByte(text[i])
	}
	return b.String()
}
