package fencing

import "testing"

func TestARepeatedErrorIsReportedOnce(t *testing.T) {
	var j job
	for _, text := range []string{"no route", "timed out", "no route"} {
		j.note(Step{}, text)
	}
	if len(j.errors) != 2 {
		t.Errorf("errors: %q", j.errors)
	}
}
