package agent

import (
	"os/exec"
	"testing"
)

func TestAProgramsOutputIsBounded(t *testing.T) {
	out := &bounded{limit: 4}
	c := exec.Command("echo", "more than four bytes")
	c.Stdout = out
	if err := c.Run(); err != nil || string(out.kept) != "more" {
		t.Errorf("kept %q (%v)", out.kept, err)
	}
}
