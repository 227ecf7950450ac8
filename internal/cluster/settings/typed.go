package settings

import (
	"cmp"
	"math"
	"strconv"
	"time"
)

// The typed options: each row of a table is one of these, so that its default, for
// those who read it and for the reference, stands in one place.

type flag struct {
	*Option
	otherwise bool
}

func newFlag(t *Table, otherwise bool, o Option) flag {
	o.Kind, o.Default = Boolean, cmp.Or(o.Default, strconv.FormatBool(otherwise))
	return flag{t.add(o), otherwise}
}

func (f flag) of(v Values) bool { return TrueOr(v[f.Name], f.otherwise) }

// strictly is of, but what is given and is no word for true means false.
func (f flag) strictly(v Values) bool {
	text, given := v[f.Name]
	if !given {
		return f.otherwise
	}
	return IsTrue(text)
}

type number struct {
	*Option
	otherwise, least int64
}

func newNumber(t *Table, otherwise, least int64, o Option) number {
	o.Kind, o.Default = Integer, cmp.Or(o.Default, strconv.FormatInt(otherwise, 10))
	return number{t.add(o), otherwise, least}
}

func (n number) of(v Values) int { return int(IntOr(v[n.Name], n.otherwise, n.least)) }

type score struct {
	*Option
	otherwise int
}

func newScore(t *Table, otherwise int, o Option) score {
	o.Kind, o.Default = Score, cmp.Or(o.Default, ScoreText(otherwise))
	return score{t.add(o), otherwise}
}

func (s score) of(v Values) int { return ScoreOr(v[s.Name], s.otherwise) }

// ScoreText is a score as the configuration language writes it.
func ScoreText(n int) string {
	switch {
	case n >= Infinity:
		return "infinity"
	case n <= -Infinity:
		return "-infinity"
	}
	return strconv.Itoa(n)
}

type span struct {
	*Option
	otherwise time.Duration
}

func newSpan(t *Table, otherwise time.Duration, o Option) span {
	o.Kind, o.Default = Duration, cmp.Or(o.Default, DurationText(otherwise))
	return span{t.add(o), otherwise}
}

// of is the time given; what is given and is none means 0.
func (s span) of(v Values) time.Duration {
	text, given := v[s.Name]
	if !given {
		return s.otherwise
	}
	return milliseconds(Milliseconds(text))
}

func milliseconds(ms int64) time.Duration {
	return time.Duration(min(ms, math.MaxInt64/int64(time.Millisecond))) * time.Millisecond
}

// choice is an option with few values, which code knows as a type of their own.
type choice[T ~string] struct {
	*Option
	otherwise T
}

func newChoice[T ~string](t *Table, otherwise T, o Option) choice[T] {
	o.Default = cmp.Or(o.Default, string(otherwise))
	return choice[T]{t.add(o), otherwise}
}

func (c choice[T]) of(v Values) T {
	text := v[c.Name]
	for i := range c.Choices {
		if c.Choices[i].Value == text {
			return T(text)
		}
	}
	return c.otherwise
}

func newText(t *Table, o Option) *Option {
	o.Kind = Text
	return t.add(o)
}
