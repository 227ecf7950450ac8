package config

import (
	"fmt"
	"strings"
	"testing"

	"linuxha/internal/cluster"
)

func hclSource(name, text string) Source {
	return Source{name, []byte(strings.ReplaceAll(text, ";", "\n"))}
}

const usesX = `resource "r" {; agent = "ocf:heartbeat:Dummy"; params = { fake = var.x }; };`

func TestVariablesAndLocalsEqualTheirValues(t *testing.T) {
	want, err := Parse(hclSource("a.hcl", `
		cluster "c" { detection = { dead_time = "2s", interval = "100ms" } }
		fence_device "f" {; agent = "fence_ipmilan"; hosts = { a = "1", b = "2" }; }
		resource "r" {; agent = "ocf:heartbeat:Dummy"; params = { fake = "10.0.0.7:81", state = file("/s") }; meta = { priority = 80 }; }
		tag "t" { references = ["r"] }`))
	if err != nil {
		t.Fatal(err)
	}
	got, err := Parse(hclSource("a.hcl", `
		cluster "c" {; detection = var.detection; watchdog = var.none; }
		fence_device "f" {; agent = "fence_ipmilan"; hosts = { for i, n in var.nodes : n => i + 1 }; }
		resource "r" {; agent = local.agent; params = local.params; meta = { priority = var.port, target_role = var.none }; }
		tag "t" { references = [for var in ["r"] : var] }
		locals { params = { state = file("/s"), fake = local.address, absent = var.none } }
		variable "none" { default = null }
		variable "detection" { default = { interval = "100ms", dead_time = "2s" } }`),
		Source{"b.hcl.json", []byte(`{
			"locals": {"address": "${var.net}.7:${var.port + 1}", "agent": "ocf:heartbeat:Dummy"},
			"variable": {"net": {"default": "10.0.0"}, "port": {"type": "number", "default": "80"}, "nodes": {"type": "list(string)", "default": ["a", "b"]}}}`)})
	if err != nil {
		t.Fatal(err)
	}
	if got, want := string(Format(got)), string(Format(want)); got != want {
		t.Errorf("got:\n%s\nwant:\n%s", got, want)
	}
}

func TestPrecedenceOfInputs(t *testing.T) {
	source := hclSource("a.hcl", usesX+`variable "x" { default = "default" }`)
	environment, files := map[string]string{"x": "environment", "other": "ignored"}, []Source{hclSource("1", `x = "first"`), hclSource("2", `x = "second"`)}
	const text = `${1 + 1} "\`
	for want, in := range map[string]Inputs{
		"default":     {},
		"environment": {Environment: environment},
		"second":      {Environment: environment, Files: files},
		text:          {Environment: environment, Files: files, Flags: map[string]string{"x": text}},
	} {
		if d, err := ReadWith(in, source); err != nil || cluster.Value(d.Config.Resources[0].Params, "fake") != want {
			t.Errorf("%+v (%v), want %q", d, err, want)
		}
	}
	d, err := ReadWith(Inputs{Flags: map[string]string{"x": `["a", "b"]`}}, hclSource("a.hcl", strings.Replace(usesX, "var.x", "var.x[1]", 1)+`variable "x" { type = list(string) }`))
	if err != nil || cluster.Value(d.Config.Resources[0].Params, "fake") != "b" {
		t.Errorf("a list: %+v (%v)", d, err)
	}
}

func TestWrongVariablesAndLocals(t *testing.T) {
	const x, number = `variable "x" { default = 1 };`, `variable "x" { type = number };`
	flag := func(name, value string) Inputs { return Inputs{Flags: map[string]string{name: value}} }
	chain := func(count int, format string) string {
		text := x + `locals {; a0 = "x";`
		for i := range count {
			text += fmt.Sprintf("a%d = %s;", i+1, strings.ReplaceAll(format, "@", fmt.Sprint("local.a", i)))
		}
		return text + "}"
	}
	for _, c := range []struct {
		text string
		in   Inputs
		want string
	}{
		{``, Inputs{}, "var.x is not defined"},
		{number, Inputs{}, "has no value"},
		{number, flag("x", "many"), "a number is required"},
		{number, flag("x", "1e99999999"), "outside the range"},
		{number, flag("x", strings.Repeat("1", 1<<20)), "steps"},
		{`variable "x" { type = list(any) }`, flag("x", strings.Repeat("[", 5000)), "deeper than 100"},
		{`variable "x" {; type = set(number); default = ["1e99999999"]; }`, Inputs{}, "set(string)"},
		{`variable "x" {; type = map(object({a = tuple([set(set(string))])})); default = {}; }`, Inputs{}, "set(string)"},
		{x, flag("y", "1"), `var.y is not defined; did you mean "var.x"?`},
		{x, Inputs{Files: []Source{hclSource("v", `y = 1`)}}, "v:1"},
		{x + x, Inputs{}, "already defined"},
		{x + `variable "y" { default = var.x }`, Inputs{}, "Unknown variable"},
		{x + `locals { a = local }`, Inputs{}, "write local.NAME"},
		{x + `locals {; a = local.b; b = [local.a]; }`, Inputs{}, "depends on itself"},
		{`variable "x" {; default = 0; validation {; condition = var.x > 0; error_message = "too small"; }; }`, Inputs{}, "var.x is invalid: too small"},
		{chain(60, `"${@}${@}"`), Inputs{}, "steps"},
		{chain(60, `[@, @]`), Inputs{}, "steps"},
		{chain(maxDefinitions-1, `@`), Inputs{}, "more than 1000 variables"},
	} {
		if _, err := ReadWith(c.in, hclSource("a.hcl", usesX+c.text)); len(Errors(err)) != 1 || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%.80s: %.300v; want only %q", c.text, err, c.want)
		}
	}
	if _, err := Parse(hclSource("a.hcl", x)); !strings.Contains(fmt.Sprint(err), "is empty") {
		t.Errorf("variables alone: %v", err)
	}
	const ten = "[0,1,2,3,4,5,6,7,8,9]"
	loops := strings.Repeat("[for x in local.ten : ", 9) + "x" + strings.Repeat("]", 9)
	if _, err := Parse(Source{"a.json", []byte(`{"locals": {"ten": ` + ten + `, "a": ["${` + loops + `}"]}}`)}); !strings.Contains(fmt.Sprint(err), "steps") {
		t.Errorf("loops over a local in JSON: %v", err)
	}
}

func TestSuggestionsAreMetered(t *testing.T) {
	long := strings.Repeat("a", 20_000)
	text := fmt.Sprintf(`cluster "c" {};locals {; %s = 1; b = local.%[1]sb; }`, long)
	if _, err := Parse(hclSource("a.hcl", text)); !strings.Contains(fmt.Sprint(err), "steps") {
		t.Errorf("%.100v", err)
	}
}
