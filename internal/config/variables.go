package config

import (
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/ext/typeexpr"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
	"github.com/zclconf/go-cty/cty/convert"
)

// Inputs give values to a configuration's variables. A later one overrides an earlier one.
type Inputs struct {
	Environment map[string]string // by variable; those that are not declared are ignored
	Files       []Source          // of NAME = VALUE lines
	Flags       map[string]string // by variable
}

// maxTypeText bounds a type, which the library parses without limits if it is a JSON string.
const maxTypeText = 4000

// variables reads the variable blocks, and gives each its value.
func (r *reader) variables(blocks hcl.Blocks, in Inputs) {
	assigned := hcl.Attributes{}
	for _, file := range in.Files {
		if body := r.parse(file); body != nil {
			attributes, diags := body.JustAttributes()
			r.diags = append(r.diags, diags...)
			maps.Copy(assigned, attributes)
		}
	}
	for _, b := range blocks {
		r.variable(b, in, assigned[b.Labels[0]])
	}
	for _, name := range slices.Sorted(maps.Keys(assigned)) {
		r.lookUp("var."+name, assigned[name].NameRange)
	}
	for _, name := range slices.Sorted(maps.Keys(in.Flags)) {
		r.lookUp("var."+name, hcl.Range{Filename: "--var " + name, Start: hcl.InitialPos})
	}
}

func (r *reader) variable(b *hcl.Block, in Inputs, assigned *hcl.Attribute) {
	name := b.Labels[0]
	c := r.open("", b.DefRange, b.Body, []string{"type", "default", "description"}, hcl.BlockHeaderSchema{Type: "validation"})
	c.at = "variable " + name
	d := r.define("var."+name, b.DefRange)
	if d == nil {
		return
	}
	d.validations = c.content.Blocks
	kind := c.variableType()
	var e hcl.Expression
	if text, given := in.Flags[name]; given {
		e = r.typedText("--var "+name, text, kind)
	} else if assigned != nil {
		e = assigned.Expr
	} else if text, given := in.Environment[name]; given {
		e = r.typedText("HA_VAR_"+name, text, kind)
	} else if c.has("default") {
		e = c.content.Attributes["default"].Expr
	} else {
		r.errorf(b.DefRange, "give it a default, or set it with --var "+name+"=VALUE, --var-file or HA_VAR_"+name, "%s has no value", c.at)
	}
	if e == nil {
		return
	}
	v, diags := r.budget.evaluate(e, evalContext) // as in Terraform, it cannot refer to other values
	r.diags = append(r.diags, diags...)
	if kind != cty.DynamicPseudoType {
		r.budget.countConversion(v, e.Range())
	}
	if diags.HasErrors() || r.budget.exceeded != nil {
		return
	}
	v, err := convert.Convert(v, kind)
	if err != nil {
		r.errorf(e.Range(), "its type is "+typeexpr.TypeString(kind), "%s: %v", c.at, err)
		return
	}
	r.budget.count(v, e.Range()) // text may have become a number
	d.value, d.valid = v, true
}

func (b *body) variableType() cty.Type {
	a := b.content.Attributes["type"]
	if a == nil {
		return cty.DynamicPseudoType
	}
	if at := a.Expr.Range(); at.End.Byte-at.Start.Byte > maxTypeText {
		b.errorf(at, "", "%s: the type has more than %d characters", b.at, maxTypeText)
		return cty.DynamicPseudoType
	}
	kind, diags := typeexpr.TypeConstraint(a.Expr)
	if b.diags = append(b.diags, diags...); diags.HasErrors() {
		return cty.DynamicPseudoType
	}
	if hasCostlySet(kind) {
		b.errorf(a.Expr.Range(), "use a list", "%s: the only type of set is set(string)", b.at)
		return cty.DynamicPseudoType
	}
	return kind
}

// hasCostlySet reports whether a type has a set of anything but strings. The budget cannot meter
// those: comparing nested sets takes exponential time, and hashing a number prints all its digits.
func hasCostlySet(t cty.Type) bool {
	switch {
	case t.IsSetType():
		return t.ElementType() != cty.String
	case t.IsCollectionType():
		return hasCostlySet(t.ElementType())
	case t.IsTupleType():
		return slices.ContainsFunc(t.TupleElementTypes(), hasCostlySet)
	case t.IsObjectType():
		return slices.ContainsFunc(slices.Collect(maps.Values(t.AttributeTypes())), hasCostlySet)
	}
	return false
}

// typedText reads a value from the command line or the environment. It is taken literally
// unless the variable is a collection. The result is nil after an error.
func (r *reader) typedText(origin, text string, kind cty.Type) hcl.Expression {
	if kind.IsPrimitiveType() || kind == cty.DynamicPseudoType {
		return literal(cty.StringVal(strings.ToValidUTF8(text, "\uFFFD")), hcl.Range{Filename: origin, Start: hcl.InitialPos})
	}
	if over := checkBounds(Source{Name: origin, Text: []byte(text)}); over != nil {
		r.diags = append(r.diags, over)
		return nil
	}
	e, diags := hclsyntax.ParseExpression([]byte(text), origin, hcl.InitialPos)
	if r.diags = append(r.diags, diags...); diags.HasErrors() {
		return nil
	}
	return e
}

// validation checks one condition on the variable name.
func (r *reader) validation(name string, b *hcl.Block) {
	c := r.open("", b.DefRange, b.Body, []string{"condition", "error_message"})
	c.at = name + " validation"
	if condition, message := c.require("condition"), c.require("error_message"); condition != "" && !c.flag("condition") {
		r.errorf(b.DefRange, "", "%s is invalid: %s", name, message)
	}
}
