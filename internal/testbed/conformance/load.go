package conformance

import (
	_ "embed"
	"fmt"
	"slices"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty/convert"
	"github.com/zclconf/go-cty/cty/gocty"
)

//go:embed catalog.hcl
var catalogText []byte

// Load reads the catalog. It does without HCL's decoder for structs, whose imports would add
// a millisecond to every start of the binary.
func Load() (*Catalog, error) {
	file, problems := hclsyntax.ParseConfig(catalogText, "catalog.hcl", hcl.InitialPos)
	if problems.HasErrors() {
		return nil, problems
	}
	content, problems := file.Body.Content(&hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{
		{Type: "agent", LabelNames: []string{"name"}}, {Type: "skip", LabelNames: []string{"reason"}},
	}})
	if problems.HasErrors() {
		return nil, problems
	}
	var catalog Catalog
	for _, block := range content.Blocks {
		var err error
		if block.Type == "skip" {
			s := Skip{Reason: block.Labels[0]}
			err = decode(block.Body, map[string]any{"agents": &s.Agents}, "agents")
			catalog.Skips = append(catalog.Skips, s)
		} else {
			c := Case{Agent: block.Labels[0]}
			err = decode(block.Body, map[string]any{
				"needs": &c.Needs, "kernel": &c.Kernel, "engine": &c.Engine, "params": &c.Params, "note": &c.Note, "fails_at": &c.FailsAt,
				"prepare": &c.Prepare, "runs": &c.Runs, "effect": &c.Effect, "promoted": &c.Promoted, "break": &c.Break,
			}, "runs", "break")
			catalog.Cases = append(catalog.Cases, c)
		}
		if err != nil {
			return nil, err
		}
	}
	return &catalog, nil
}

// decode stores each attribute in the field of its name.
func decode(body hcl.Body, fields map[string]any, required ...string) error {
	var schema hcl.BodySchema
	for name := range fields {
		schema.Attributes = append(schema.Attributes, hcl.AttributeSchema{Name: name, Required: slices.Contains(required, name)})
	}
	content, problems := body.Content(&schema)
	if problems.HasErrors() {
		return problems
	}
	for name, attribute := range content.Attributes {
		value, problems := attribute.Expr.Value(nil)
		if problems.HasErrors() {
			return problems
		}
		kind, err := gocty.ImpliedType(fields[name])
		if err == nil {
			value, err = convert.Convert(value, kind)
		}
		if err == nil {
			err = gocty.FromCtyValue(value, fields[name])
		}
		if err != nil {
			return fmt.Errorf("%v: %w", attribute.Range, err)
		}
	}
	return nil
}
