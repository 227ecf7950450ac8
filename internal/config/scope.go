package config

import (
	"maps"
	"slices"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
)

// maxDefinitions bounds the number of variables and locals, and so the depth of references.
const maxDefinitions = 1000

// definition is a variable or a local value.
type definition struct {
	at          hcl.Range
	pending     hcl.Expression // of a local that has not been evaluated yet
	evaluating  bool
	value       cty.Value
	valid       bool // if not, an error has been reported
	validations hcl.Blocks
}

// definitions evaluates all variables and locals, whatever their order and file.
func (r *reader) definitions(variables, locals hcl.Blocks, in Inputs) {
	r.variables(variables, in)
	for _, b := range locals {
		attributes, diags := b.Body.JustAttributes()
		r.diags = append(r.diags, diags...)
		for _, name := range slices.Sorted(maps.Keys(attributes)) {
			if d := r.define("local."+name, attributes[name].NameRange); d != nil {
				d.pending = attributes[name].Expr
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(r.scope)) {
		d := r.scope[name]
		if r.lookUp(name, d.at); r.diags.HasErrors() {
			continue
		}
		for _, b := range d.validations {
			r.validation(name, b)
		}
	}
}

// define adds a name such as var.port. It returns nil after an error.
func (r *reader) define(name string, at hcl.Range) *definition {
	switch old := r.scope[name]; {
	case old != nil:
		r.errorf(at, "", "%s is already defined at %s:%d", name, old.at.Filename, old.at.Start.Line)
	case len(r.scope) == maxDefinitions:
		r.errorf(at, "", "there are more than %d variables and locals", maxDefinitions)
	default:
		r.scope[name] = &definition{at: at}
		return r.scope[name]
	}
	return nil
}

// lookUp returns the value of a name, or false after an error.
func (r *reader) lookUp(name string, at hcl.Range) (cty.Value, bool) {
	d := r.scope[name]
	switch {
	case d == nil:
		r.errorf(at, r.suggestion(name, at), "%s is not defined", name)
		return cty.DynamicVal, false
	case d.evaluating:
		r.errorf(at, "", "%s depends on itself", name)
	case d.pending != nil:
		d.evaluating = true
		d.value, d.valid = r.evaluate(d.pending)
		d.evaluating, d.pending = false, nil
	}
	return d.value, d.valid
}

// suggestion searches for a similar name within the budget: it compares all pairs of characters.
func (r *reader) suggestion(name string, at hcl.Range) string {
	const pairsPerStep = 128
	for known := range r.scope {
		if r.budget.spend(1+len(name)*len(known)/pairsPerStep, at); r.budget.exceeded != nil {
			return ""
		}
	}
	return nearest(name, slices.Collect(maps.Keys(r.scope)))
}

// evaluate returns the value of an expression, or false after an error.
func (r *reader) evaluate(e hcl.Expression) (cty.Value, bool) {
	ctx := evalContext
	if references := e.Variables(); len(references) > 0 {
		used := map[string]map[string]cty.Value{"var": {}, "local": {}}
		for _, path := range references {
			root := path.RootName()
			if used[root] == nil {
				continue
			}
			name := attributeOf(path)
			if !hclsyntax.ValidIdentifier(name) {
				r.errorf(path.SourceRange(), "write "+root+".NAME", "%s needs a name", root)
				return cty.DynamicVal, false
			}
			v, ok := r.lookUp(root+"."+name, path.SourceRange())
			if !ok {
				return cty.DynamicVal, false
			}
			used[root][name] = v
		}
		ctx = evalContext.NewChild()
		ctx.Variables = map[string]cty.Value{"var": cty.ObjectVal(used["var"]), "local": cty.ObjectVal(used["local"])}
	}
	v, diags := r.budget.evaluate(e, ctx)
	r.diags = append(r.diags, diags...)
	return v, !diags.HasErrors()
}

// attributeOf returns the port of var.port.
func attributeOf(path hcl.Traversal) string {
	if len(path) > 1 {
		if step, is := path[1].(hcl.TraverseAttr); is {
			return step.Name
		}
	}
	return ""
}

// peek evaluates an expression without reporting errors, which its reader does.
func (r *reader) peek(e hcl.Expression) cty.Value {
	reported := len(r.diags)
	v, ok := r.evaluate(e)
	if r.diags = r.diags[:reported]; !ok {
		return cty.DynamicVal
	}
	return v
}

// omitted reports whether variables or locals make an attribute null, which leaves it out.
func (r *reader) omitted(e hcl.Expression) bool {
	if _, diags := hcl.ExprMap(e); !r.defined || len(r.scope) == 0 || !diags.HasErrors() {
		return false
	}
	return len(e.Variables()) > 0 && r.peek(e).IsNull()
}

// isMap reports whether an expression is a map, in its text or by its value.
func (r *reader) isMap(e hcl.Expression) bool {
	_, diags := hcl.ExprMap(e)
	return !diags.HasErrors() || isMapValue(r.peek(e))
}

func isMapValue(v cty.Value) bool {
	return v.IsKnown() && !v.IsNull() && (v.Type().IsObjectType() || v.Type().IsMapType())
}

// pairsOf returns the entries of a map: in the order of the text, or by name if it is computed.
func (r *reader) pairsOf(e hcl.Expression) (pairs []hcl.KeyValuePair) {
	pairs, diags := hcl.ExprMap(e)
	if !diags.HasErrors() {
		return slices.DeleteFunc(pairs, func(p hcl.KeyValuePair) bool { return r.omitted(p.Value) })
	}
	v, ok := r.evaluate(e)
	if !isMapValue(v) {
		if ok {
			r.errorf(e.Range(), `write { name = "value" }`, "a map is needed here")
		}
		return nil
	}
	for it := v.ElementIterator(); it.Next(); {
		if key, value := it.Element(); !value.IsNull() {
			pairs = append(pairs, hcl.KeyValuePair{Key: literal(key, e.Range()), Value: literal(value, e.Range())})
		}
	}
	return pairs
}
