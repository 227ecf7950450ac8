// Package config is the configuration language: HCL text to cluster.Config and
// back. Reading is strict: what it does not know, or what cannot be meant, is an
// error that names file, line and the nearest known name.
//
// Pacemaker's names are written with "_" for "-"; the few other spellings are
// listed in names.go. See docs/reference/configuration.md.
package config

import (
	"errors"
	"fmt"
	"slices"

	"github.com/hashicorp/hcl/v2"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/finding"
)

// MaxSource bounds the text of one configuration file, in bytes.
const MaxSource = 16 << 20

// Source is one file of a configuration.
type Source struct {
	Name string // shown in errors; ".json" at its end selects HCL's JSON form
	Text []byte
}

// Document is a configuration that was read from text, with the places in it.
type Document struct {
	Config *cluster.Config
	// Warnings are of what is accepted, and does not do here what it says.
	Warnings []*Error
	reader   *reader
}

// NewDocument stands for a configuration that comes from no text.
func NewDocument(cfg *cluster.Config) *Document { return &Document{Config: cfg, reader: newReader()} }

// Locate puts a problem to its place in the text.
func (d *Document) Locate(p Problem) *Error { return d.reader.locate(p) }

// Parse reads a configuration from one or more sources, in order. All errors
// found are returned, joined, each an *Error.
func Parse(sources ...Source) (*cluster.Config, error) {
	d, err := Read(sources...)
	if err != nil {
		return nil, err
	}
	return d.Config, nil
}

// Read is Parse, and also tells what to warn a person of, and what stands where.
func Read(sources ...Source) (*Document, error) { return ReadWith(Inputs{}, sources...) }

// ReadWith is Read with values for the variables.
func ReadWith(in Inputs, sources ...Source) (*Document, error) {
	for _, s := range slices.Concat(sources, in.Files) {
		if len(s.Text) > MaxSource {
			return nil, fmt.Errorf("%s: %d bytes; the limit is %d", s.Name, len(s.Text), MaxSource)
		}
	}
	r := newReader()
	var bodies []hcl.Body
	for _, s := range sources {
		if body := r.parse(s); body != nil {
			bodies = append(bodies, body)
		}
	}
	if !r.diags.HasErrors() {
		if r.root(bodies, in) == 0 && len(sources) > 0 {
			// A failed command leaves an empty file; to apply that would stop everything.
			r.errorf(hcl.Range{Filename: sources[0].Name, Start: hcl.InitialPos}, `a cluster without resources is written: cluster "NAME" {}`,
				"the configuration is empty")
		}
		if over := r.budget.exceeded; over != nil {
			r.diags = hcl.Diagnostics{over} // the values that are missing after it are no errors
		}
	}
	if !r.diags.HasErrors() {
		for _, p := range append(Validate(r.cfg), CheckAgents(r.cfg)...) {
			r.problem(p)
		}
	}
	if r.diags.HasErrors() {
		return nil, r.errors()
	}
	return &Document{Config: r.cfg, Warnings: r.warnings(), reader: r}, nil
}

// The results of checking and comparing configurations.
type (
	Error   = finding.Error
	Problem = finding.Problem
	Change  = finding.Change
)

// Errors returns the single errors that err joins.
func Errors(err error) []*Error {
	var out []*Error
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		for _, e := range joined.Unwrap() {
			out = append(out, Errors(e)...)
		}
		return out
	}
	if e, ok := errors.AsType[*Error](err); ok {
		return []*Error{e}
	}
	return nil
}
