package settings

// AttrSet is one block of name-value pairs that counts when its rule passes.
// Blocks of one parent are tried by descending Score, later ones of the same
// score first; the first value found for a name wins (SCHEDULER.md 3).
type AttrSet struct {
	ID    string   `json:"id,omitempty"`
	Ref   string   `json:"ref,omitempty"` // stands for the block with this id
	Score int      `json:"score,omitempty"`
	Rule  *Rule    `json:"rule,omitempty"`
	Pairs []NVPair `json:"pairs,omitempty"`
}

// NVPair is a name with a value; with Ref, the pair of that id (under Name, if
// Name is given).
type NVPair struct {
	ID    string `json:"id,omitempty"`
	Ref   string `json:"ref,omitempty"`
	Name  string `json:"name,omitempty"`
	Value string `json:"value"`
	// File is the path of a file whose content is the value, read on the node
	// that runs the agent at the time of use; Value is then empty.
	File string `json:"file,omitempty"`
}

// Rule is a condition. The zero Rule passes.
type Rule struct {
	ID    string `json:"id,omitempty"`
	Ref   string `json:"ref,omitempty"`
	Or    bool   `json:"or,omitempty"` // boolean-op; default and
	Role  string `json:"role,omitempty"`
	Score string `json:"score,omitempty"` // in location rules: score text, empty if unset
	// ScoreAttribute names the node attribute that holds the score.
	ScoreAttribute string      `json:"score_attribute,omitempty"`
	Conditions     []Condition `json:"conditions,omitempty"`
}

// Condition is exactly one of its members, in the order of the document.
type Condition struct {
	Attribute *AttrExpr     `json:"attribute,omitempty"`
	Date      *DateExpr     `json:"date,omitempty"`
	Resource  *ResourceExpr `json:"resource,omitempty"`
	Operation *OpExpr       `json:"operation,omitempty"`
	Rule      *Rule         `json:"rule,omitempty"`
}

// AttrExpr compares a node attribute (or #uname, #kind, ...) with a value.
type AttrExpr struct {
	ID          string `json:"id,omitempty"`
	Attribute   string `json:"attribute"`
	Operation   string `json:"operation"`              // defined not_defined eq ne lt lte gt gte
	Type        string `json:"type,omitempty"`         // string integer number version; "" by operation
	Value       string `json:"value,omitempty"`        //
	ValueSource string `json:"value_source,omitempty"` // literal param meta
}

// DateExpr compares now with fixed times, a duration or a calendar pattern.
// Start and End are kept as the text given (ISO 8601).
type DateExpr struct {
	ID        string            `json:"id,omitempty"`
	Operation string            `json:"operation,omitempty"` // in_range gt lt date_spec
	Start     string            `json:"start,omitempty"`
	End       string            `json:"end,omitempty"`
	Duration  map[string]string `json:"duration,omitempty"` // years, months, weeks, ... hours, minutes, seconds
	Spec      map[string]string `json:"spec,omitempty"`     // hours = "9-16", weekdays = "1-5", ...
}

// ResourceExpr matches a resource's agent; empty members match all.
type ResourceExpr struct {
	ID       string `json:"id,omitempty"`
	Class    string `json:"class,omitempty"`
	Provider string `json:"provider,omitempty"`
	Type     string `json:"type,omitempty"`
}

// OpExpr matches an operation by name and, if given, interval.
type OpExpr struct {
	ID       string `json:"id,omitempty"`
	Name     string `json:"name"`
	Interval string `json:"interval,omitempty"`
}
