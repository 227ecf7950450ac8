package config

import (
	"math/big"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
)

// Limits on evaluation. A few hundred bytes of nested loops, or one number with a large
// exponent, could otherwise take all memory.
const (
	maxSteps     = 2_000_000 // for a whole configuration; a step is one value, or bytesPerStep of text
	bytesPerStep = 32
	maxExponent  = 1024 // binary, as of a float64

	// These take longer than other values.
	numberSteps = 10
	errorSteps  = 20
)

// budget meters the evaluation of one configuration.
type budget struct {
	steps    int
	exceeded *hcl.Diagnostic // once it is set, nothing more is evaluated
}

// evaluate returns an unknown value without an error if b.exceeded is set.
func (b *budget) evaluate(e hcl.Expression, ctx *hcl.EvalContext) (cty.Value, hcl.Diagnostics) {
	translated, diags := native(e)
	if diags.HasErrors() {
		return cty.DynamicVal, diags
	}
	return metered{Expression: translated, budget: b}.Value(ctx)
}

func (b *budget) spend(steps int, at hcl.Range) {
	if b.steps += steps; b.steps > maxSteps && b.exceeded == nil {
		b.exceeded = excess(at, "evaluating the configuration takes more than %d steps; use fewer or shorter loops", maxSteps)
	}
}

// count charges for all of a value, also for parts that it shares with others.
func (b *budget) count(v cty.Value, at hcl.Range) {
	b.spend(1, at)
	switch {
	case !v.IsKnown() || v.IsNull():
	case v.Type() == cty.String:
		b.spend(len(v.AsString())/bytesPerStep, at)
	case v.Type() == cty.Number:
		b.spend(numberSteps, at)
		b.checkNumber(v.AsBigFloat(), at)
	case v.CanIterateElements():
		for it := v.ElementIterator(); b.exceeded == nil && it.Next(); {
			key, element := it.Element()
			if key.Type() == cty.String {
				b.count(key, at)
			}
			b.count(element, at)
		}
	}
}

// countConversion is count for a value that changes its type. HCL then compares the types of
// all elements pairwise.
func (b *budget) countConversion(v cty.Value, at hcl.Range) {
	before := b.steps
	b.count(v, at)
	size := min(b.steps-before, 1<<15)
	b.spend(size*size/16, at)
}

func (b *budget) checkNumber(f *big.Float, at hcl.Range) {
	if exponent := f.MantExp(nil); max(exponent, -exponent) > maxExponent && b.exceeded == nil {
		b.exceeded = excess(at, "a number is outside the range of 1e-308 to 1e308; if it is meant as text, put it in quotes")
	}
}

// checkOperand checks a value that HCL may convert to a number.
func (b *budget) checkOperand(v cty.Value, at hcl.Range) {
	switch {
	case !v.IsKnown() || v.IsNull() || b.exceeded != nil:
	case v.Type() == cty.Number:
		b.checkNumber(v.AsBigFloat(), at)
	case v.Type() != cty.String:
	case len(v.AsString()) > maxDigits:
		b.exceeded = excess(at, "an operand or index has more than %d characters", maxDigits)
	default:
		if number, err := cty.ParseNumberVal(v.AsString()); err == nil {
			b.checkNumber(number.AsBigFloat(), at)
		}
	}
}

// use is what the enclosing expression does with a value, where that has a cost of its own.
type use int

const (
	asValue use = iota
	asOperand
	asBranch
)

// metered is an expression that charges for its own value, and for those of all its parts.
type metered struct {
	hclsyntax.Expression
	budget *budget
	use    use
}

func (m metered) Value(ctx *hcl.EvalContext) (cty.Value, hcl.Diagnostics) {
	b, at := m.budget, m.Range()
	e := b.withMeteredParts(m.Expression)
	if b.exceeded != nil {
		return cty.DynamicVal, nil
	}
	v, diags := e.Value(ctx)
	b.spend(errorSteps*len(diags), at)
	if m.use == asBranch && !v.Type().IsPrimitiveType() {
		b.countConversion(v, at)
	} else if b.count(v, at); m.use == asOperand {
		b.checkOperand(v, at)
	}
	if b.exceeded != nil {
		return cty.DynamicVal, nil
	}
	return v, diags
}

// withMeteredParts returns a copy of e whose subexpressions are metered.
func (b *budget) withMeteredParts(e hclsyntax.Expression) hclsyntax.Expression {
	meter := func(u use, parts ...*hclsyntax.Expression) {
		for _, part := range parts {
			if *part != nil {
				*part = metered{*part, b, u}
			}
		}
	}
	list := func(parts []hclsyntax.Expression) []hclsyntax.Expression {
		out := make([]hclsyntax.Expression, len(parts))
		for i, part := range parts {
			out[i] = metered{part, b, asValue}
		}
		return out
	}
	switch e := e.(type) {
	case *hclsyntax.ParenthesesExpr:
		return b.withMeteredParts(e.Expression)
	case *hclsyntax.ScopeTraversalExpr:
		b.checkIndexes(e.Traversal)
	case *hclsyntax.RelativeTraversalExpr:
		b.checkIndexes(e.Traversal)
		c := *e
		meter(asValue, &c.Source)
		return &c
	case *hclsyntax.IndexExpr:
		c := *e
		meter(asValue, &c.Collection)
		meter(asOperand, &c.Key)
		return &c
	case *hclsyntax.SplatExpr:
		c := *e
		meter(asValue, &c.Source, &c.Each)
		return &c
	case *hclsyntax.UnaryOpExpr:
		c := *e
		meter(asOperand, &c.Val)
		return &c
	case *hclsyntax.BinaryOpExpr:
		c, u := *e, asOperand
		if e.Op == hclsyntax.OpEqual || e.Op == hclsyntax.OpNotEqual {
			u = asValue
		}
		meter(u, &c.LHS, &c.RHS)
		return &c
	case *hclsyntax.ConditionalExpr:
		c := *e
		meter(asValue, &c.Condition)
		meter(asBranch, &c.TrueResult, &c.FalseResult)
		return &c
	case *hclsyntax.ForExpr:
		c := *e
		meter(asValue, &c.CollExpr, &c.KeyExpr, &c.ValExpr, &c.CondExpr)
		return &c
	case *hclsyntax.FunctionCallExpr:
		c := *e
		c.Args = list(e.Args)
		return &c
	case *hclsyntax.TupleConsExpr:
		c := *e
		c.Exprs = list(e.Exprs)
		return &c
	case *hclsyntax.ObjectConsExpr:
		c := *e
		c.Items = append([]hclsyntax.ObjectConsItem(nil), e.Items...)
		for i := range c.Items {
			meter(asValue, &c.Items[i].KeyExpr, &c.Items[i].ValueExpr)
		}
		return &c
	case *hclsyntax.ObjectConsKeyExpr:
		if _, isName := e.Wrapped.(*hclsyntax.ScopeTraversalExpr); !isName && hcl.ExprAsKeyword(e) == "" {
			c := *e
			meter(asValue, &c.Wrapped)
			return &c
		}
	case *hclsyntax.TemplateExpr:
		if !e.IsStringLiteral() {
			c := *e
			c.Parts = list(e.Parts)
			return &c
		}
	case *hclsyntax.TemplateJoinExpr:
		c := *e
		meter(asValue, &c.Tuple)
		return &c
	case *hclsyntax.TemplateWrapExpr:
		c := *e
		meter(asValue, &c.Wrapped)
		return &c
	}
	return e
}

func (b *budget) checkIndexes(path hcl.Traversal) {
	for _, step := range path {
		b.spend(1, step.SourceRange())
		if index, is := step.(hcl.TraverseIndex); is {
			b.checkOperand(index.Key, index.SrcRange)
		}
	}
}
