package model

import (
	"strconv"

	"linuxha/internal/cluster/settings"
)

// Score is a preference, clamped to ±infinity (SCHEDULER.md 1).
type Score int32

const (
	Infinity Score = settings.Infinity
	// absent marks a node that a score vector says nothing of: in an opt-in
	// cluster, a node that the resource may not use at all.
	Absent Score = -1 << 31
)

// Add sums two scores: -INFINITY beats +INFINITY beats any number, and the sum
// is clamped. Neither may be absent.
func (s Score) Add(o Score) Score {
	switch {
	case s <= -Infinity || o <= -Infinity:
		return -Infinity
	case s >= Infinity || o >= Infinity:
		return Infinity
	}
	return ClampScore(int64(s) + int64(o))
}

// ClampScore cuts a sum off at ±infinity.
func ClampScore(v int64) Score {
	return Score(min(max(v, int64(-Infinity)), int64(Infinity)))
}

// Scale multiplies s by a colocation factor in 32-bit floating point, rounding
// half away from zero but never a non-zero score to zero.
func (s Score) Scale(factor float32) Score {
	if factor == 1 {
		return s
	}
	product := float64(factor * float32(s))
	var v int64
	if product < 0 {
		v = int64(product - 0.5)
	} else {
		v = int64(product + 0.5)
	}
	if v == 0 && s != 0 {
		switch {
		case factor > 0:
			v = 1
		case factor < 0:
			v = -1
		}
	}
	return ClampScore(v)
}

func (s Score) String() string {
	switch {
	case s == Absent:
		return ""
	case s >= Infinity:
		return "INFINITY"
	case s <= -Infinity:
		return "-INFINITY"
	}
	return strconv.Itoa(int(s))
}

// ParseScore reads a score's text; what is no score at all gives def.
func ParseScore(text string, def Score) Score { return Score(settings.ScoreOr(text, int(def))) }

// ScoreVector holds a score per node, by Node.Index; absent where there is no
// entry for the node.
type ScoreVector []Score

// At returns the score on n, or absent.
func (v ScoreVector) At(n *Node) Score {
	if n == nil || n.Index >= len(v) {
		return Absent
	}
	return v[n.Index]
}

// Add adds s to the score on n, which becomes an entry if there was none.
func (v ScoreVector) Add(n *Node, s Score) {
	if v[n.Index] == Absent {
		v[n.Index] = s
		return
	}
	v[n.Index] = v[n.Index].Add(s)
}

// Clone returns a copy that can be changed.
func (v ScoreVector) Clone() ScoreVector { return append(ScoreVector(nil), v...) }
