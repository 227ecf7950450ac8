package settings

// References finds what blocks, values and rules stand for that refer to others by id,
// as those of a Pacemaker configuration may.
type References struct {
	Sets  map[string]*AttrSet
	Pairs map[string]*NVPair
	Rules map[string]*Rule
}

// maxReferences bounds a chain of references to references: a longer one, or a
// circle, means nothing.
const maxReferences = 8

// NewReferences returns an empty index.
func NewReferences() References {
	return References{Sets: map[string]*AttrSet{}, Pairs: map[string]*NVPair{}, Rules: map[string]*Rule{}}
}

// Set returns what a block stands for, itself if it refers to no other; nil if that
// does not exist.
func (x *References) Set(set *AttrSet) *AttrSet {
	return Follow(set, x.Sets, func(s *AttrSet) string { return s.Ref })
}

// Rule is Set for a rule.
func (x *References) Rule(rule *Rule) *Rule {
	return Follow(rule, x.Rules, func(r *Rule) string { return r.Ref })
}

// Follow goes from one element to the next by what ref says, to the one that refers
// to no other.
func Follow[T any](element *T, byID map[string]*T, ref func(*T) string) *T {
	for range maxReferences {
		if element == nil || ref(element) == "" {
			return element
		}
		element = byID[ref(element)]
	}
	return nil
}

// AddSets indexes blocks with all in them, which must not change meanwhile.
func (x *References) AddSets(sets []AttrSet) {
	for i := range sets {
		set := &sets[i]
		if set.ID != "" {
			x.Sets[set.ID] = set
		}
		for j := range set.Pairs {
			if p := &set.Pairs[j]; p.ID != "" {
				x.Pairs[p.ID] = p
			}
		}
		if set.Rule != nil {
			x.AddRule(set.Rule)
		}
	}
}

// AddRule indexes a rule with all in it.
func (x *References) AddRule(rule *Rule) {
	if rule.ID != "" {
		x.Rules[rule.ID] = rule
	}
	for i := range rule.Conditions {
		if nested := rule.Conditions[i].Rule; nested != nil {
			x.AddRule(nested)
		}
	}
}
