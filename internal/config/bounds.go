package config

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
)

// Limits on a source, checked before it is parsed. The parser recurses for each bracket and
// operator, and needs some hundred bytes for each token.
const (
	maxTokens    = 2_000_000
	maxNesting   = 100
	maxOperators = 1000 // in one expression
	maxDigits    = 400  // characters of a number
)

// excess is the error for a limit.
func excess(at hcl.Range, format string, args ...any) *hcl.Diagnostic {
	return &hcl.Diagnostic{Severity: hcl.DiagError, Subject: &at, Summary: fmt.Sprintf(format, args...)}
}

// checkBounds refuses a source that would be too expensive to parse.
func checkBounds(s Source) *hcl.Diagnostic {
	if countTokens(s.Text) > maxTokens {
		return excess(hcl.Range{Filename: s.Name, Start: hcl.InitialPos}, "the file has more than %d words and punctuation marks; split it", maxTokens)
	}
	if s.isJSON() {
		return checkJSON(s)
	}
	tokens, _ := hclsyntax.LexConfig(s.Text, s.Name, hcl.InitialPos) // the parser reports these errors
	return checkTokens(tokens)
}

// countTokens estimates generously, without the memory that the lexer needs.
func countTokens(text []byte) (n int) {
	const blank, word, number, mark = 0, 1, 2, 3
	before := blank
	for _, c := range text {
		kind := mark
		switch {
		case c == ' ':
			kind = blank
		case 'a' <= c|0x20 && c|0x20 <= 'z' || c == '_':
			kind = word
		case '0' <= c && c <= '9':
			kind = number
			if before == word {
				kind = word
			}
		}
		if kind == mark || kind != blank && kind != before {
			n++
		}
		before = kind
	}
	return n
}

// closers has the token that ends each kind of nesting.
var closers = map[hclsyntax.TokenType]hclsyntax.TokenType{
	hclsyntax.TokenOBrace: hclsyntax.TokenCBrace, hclsyntax.TokenOBrack: hclsyntax.TokenCBrack, hclsyntax.TokenOParen: hclsyntax.TokenCParen,
	hclsyntax.TokenTemplateInterp: hclsyntax.TokenTemplateSeqEnd, hclsyntax.TokenTemplateControl: hclsyntax.TokenTemplateSeqEnd,
}

// operators are the tokens that can make an expression one level deeper without enclosing it.
var operators = map[hclsyntax.TokenType]bool{
	hclsyntax.TokenPlus: true, hclsyntax.TokenMinus: true, hclsyntax.TokenStar: true, hclsyntax.TokenSlash: true, hclsyntax.TokenPercent: true,
	hclsyntax.TokenEqualOp: true, hclsyntax.TokenNotEqual: true, hclsyntax.TokenLessThan: true, hclsyntax.TokenLessThanEq: true,
	hclsyntax.TokenGreaterThan: true, hclsyntax.TokenGreaterThanEq: true, hclsyntax.TokenAnd: true, hclsyntax.TokenOr: true, hclsyntax.TokenBang: true,
	hclsyntax.TokenQuestion: true, hclsyntax.TokenDot: true, hclsyntax.TokenOBrack: true, hclsyntax.TokenTemplateControl: true,
}

// checkTokens limits the depth of the syntax tree. Brackets in comments and strings are no tokens.
func checkTokens(tokens hclsyntax.Tokens) *hcl.Diagnostic {
	type level struct {
		closer  hclsyntax.TokenType
		outside int // operators of the enclosing expression, up to here
	}
	levels, count := []level{{}}, 0
	for _, t := range tokens {
		if operators[t.Type] {
			count++
		}
		switch inner := levels[len(levels)-1]; {
		case closers[t.Type] != 0:
			levels = append(levels, level{closers[t.Type], count})
		case t.Type == inner.closer && len(levels) > 1:
			levels, count = levels[:len(levels)-1], inner.outside
		case t.Type == hclsyntax.TokenComma, t.Type == hclsyntax.TokenEqual: // the next expression begins
			count = inner.outside
		}
		switch {
		case len(levels)-1 > maxNesting:
			return excess(t.Range, "nested deeper than %d levels", maxNesting)
		case count > maxOperators:
			return excess(t.Range, "an expression has more than %d operators", maxOperators)
		case t.Type == hclsyntax.TokenNumberLit && len(t.Bytes) > maxDigits:
			return excess(t.Range, "a number has more than %d digits; put it in quotes", maxDigits)
		}
	}
	return nil
}

// checkJSON is checkTokens for HCL's JSON form.
func checkJSON(s Source) *hcl.Diagnostic {
	d := json.NewDecoder(bytes.NewReader(s.Text))
	d.UseNumber()
	fail := func(format string, args ...any) *hcl.Diagnostic {
		line := 1 + bytes.Count(s.Text[:d.InputOffset()], []byte("\n"))
		return excess(hcl.Range{Filename: s.Name, Start: hcl.Pos{Line: line, Column: 1}}, format, args...)
	}
	for depth := 0; ; {
		token, err := d.Token()
		if err != nil {
			// HCL's parser explains a mistake better, but goes on after it, through text that is unchecked.
			const harmless = 64 << 10
			if _, invalid := errors.AsType[*json.SyntaxError](err); invalid && len(s.Text) > harmless {
				return fail("invalid JSON: %v", err)
			}
			return nil
		}
		switch t := token.(type) {
		case json.Delim:
			if t == ']' || t == '}' {
				depth--
			} else if depth++; depth > maxNesting {
				return fail("nested deeper than %d levels", maxNesting)
			}
		case json.Number:
			if len(t) > maxDigits {
				return fail("a number has more than %d digits; put it in quotes", maxDigits)
			}
		case string:
			if over := checkTemplate(t); over != nil {
				return fail("%s", over.Summary)
			}
		}
	}
}

// checkTemplate is checkTokens for a JSON string.
func checkTemplate(text string) *hcl.Diagnostic {
	if !isTemplate(text) {
		return nil
	}
	if countTokens([]byte(text)) > maxTokens {
		return excess(hcl.Range{}, "a string has more than %d words and punctuation marks", maxTokens)
	}
	tokens, _ := hclsyntax.LexTemplate([]byte(text), "", hcl.InitialPos)
	return checkTokens(tokens)
}
