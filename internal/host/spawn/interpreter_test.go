package spawn

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestCheckProgram(t *testing.T) {
	for name, c := range map[string]struct{ content, want string }{
		"shell":          {"#!/bin/sh\nexit 0\n", ""},
		"with argument":  {"#! /bin/sh -e\nexit 0\n", ""},
		"by env":         {"#!/usr/bin/env sh\nexit 0\n", ""},
		"no interpreter": {"exit 0\n", ""},
		"empty":          {"", ""},
		"missing":        {"#!/usr/bin/python1\n", "needs /usr/bin/python1"},
		"missing by env": {"#!/usr/bin/env python1\n", "needs python1"},
		"CR LF":          {"#!/bin/sh\r\nexit 0\r\n", "CR LF"},
	} {
		path := filepath.Join(t.TempDir(), "agent")
		if err := os.WriteFile(path, []byte(c.content), 0o755); err != nil {
			t.Fatal(err)
		}
		err := CheckProgram(path)
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
	}
}
