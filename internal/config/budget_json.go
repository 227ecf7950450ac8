package config

import (
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
)

// native translates an expression of HCL's JSON form. The library would evaluate the templates
// in its strings where no budget can be applied.
func native(e hcl.Expression) (hclsyntax.Expression, hcl.Diagnostics) {
	if already, is := e.(hclsyntax.Expression); is {
		return already, nil
	}
	var diags hcl.Diagnostics
	part := func(e hcl.Expression) hclsyntax.Expression {
		translated, more := native(e)
		diags = append(diags, more...)
		return translated
	}
	if elements, no := hcl.ExprList(e); !no.HasErrors() {
		tuple := &hclsyntax.TupleConsExpr{SrcRange: e.Range()}
		for _, element := range elements {
			tuple.Exprs = append(tuple.Exprs, part(element))
		}
		return tuple, diags
	}
	if pairs, no := hcl.ExprMap(e); !no.HasErrors() {
		object := &hclsyntax.ObjectConsExpr{SrcRange: e.Range()}
		for _, p := range pairs {
			object.Items = append(object.Items, hclsyntax.ObjectConsItem{KeyExpr: part(p.Key), ValueExpr: part(p.Value)})
		}
		return object, diags
	}
	v, diags := e.Value(nil) // without a context, a string is literal
	if !diags.HasErrors() && v.Type() == cty.String && isTemplate(v.AsString()) {
		return hclsyntax.ParseTemplate([]byte(v.AsString()), e.Range().Filename, e.Range().Start)
	}
	return literal(v, e.Range()), diags
}

func isTemplate(text string) bool {
	return strings.Contains(text, "${") || strings.Contains(text, "%{")
}

// literal is an expression for a value that is final: text in it is no template.
func literal(v cty.Value, at hcl.Range) hclsyntax.Expression {
	return &hclsyntax.LiteralValueExpr{Val: v, SrcRange: at}
}
