package chaos

import (
	"slices"
	"strings"
	"testing"

	"linuxha/client"
	"linuxha/internal/testbed/lab"
)

func TestHealthIsComparedWithTheClient(t *testing.T) {
	for _, level := range []client.Level{client.LevelOK, client.LevelFailing} {
		for _, served := range []bool{true, false} {
			s := &client.Status{Quorate: true, Level: level, Services: []client.ServiceStatus{{ID: lab.ServiceGroup, Level: level}}}
			found := slices.ContainsFunc(falseStatements(s, observation{served: served}), func(text string) bool { return strings.Contains(text, "its health") })
			if found != (served == (level == client.LevelFailing)) {
				t.Errorf("%s, served %t: reported as false: %t", level, served, found)
			}
		}
	}
}
