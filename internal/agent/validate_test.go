package agent

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"linuxha/internal/cluster"
)

// The real agents are validated on lab hosts, by TestOCFSpares.
func TestValidation(t *testing.T) {
	f := newFixture(t)
	calls, secret := filepath.Join(f.dir, "calls"), filepath.Join(f.dir, "secret")
	script := `echo "$OCF_RESOURCE_TYPE $1" >>` + calls + `
test "$OCF_RESKEY_image" = present || { echo "ocf-exit-reason:no image $OCF_RESKEY_image"; echo ocf-exit-reason:invalid; exit 6; }`
	f.program("ocf/resource.d/heartbeat/podman", script)
	f.program("ocf/resource.d/heartbeat/docker", script)
	if err := os.WriteFile(secret, []byte("hunter22"), 0o600); err != nil {
		t.Fatal(err)
	}
	hurried, cancel := context.WithTimeout(t.Context(), validateTime)
	defer cancel()
	image := func(name string) cluster.NVPair { return cluster.NVPair{Name: "image", Value: name} }
	for _, tt := range []struct {
		ctx   context.Context
		agent string
		param cluster.NVPair
		want  string
		lacks cluster.Prerequisite
	}{
		{t.Context(), "podman", image("present"), "", ""},
		{t.Context(), "podman", cluster.NVPair{Name: "image", File: secret}, "no image ********", cluster.FromAdministrator},
		{t.Context(), "podman", image("absent"), "no image absent", cluster.FromAdministrator},
		// These run nothing.
		{hurried, "podman", image("absent"), "no image absent", cluster.FromAdministrator},
		{hurried, "podman", image("new"), "it was not validated, because the other resources took too long", ""},
		{t.Context(), "podman", cluster.NVPair{Name: "name", Value: "no image"}, "", ""},
		{t.Context(), "docker", image("absent"), "", ""},
	} {
		use := cluster.AgentUse{Resource: "box", Agent: cluster.Agent{Class: "ocf", Provider: "heartbeat", Type: tt.agent}, Params: []cluster.NVPair{tt.param}}
		got, want := f.runner.Prepare(tt.ctx, use), cluster.AgentProblem{Resource: "box", Text: tt.want, Remark: true, Lacks: tt.lacks}
		if tt.want == "" && got != nil || tt.want != "" && (len(got) != 1 || got[0] != want) {
			t.Errorf("%s with %+v: %+v, want %q", tt.agent, tt.param, got, tt.want)
		}
	}
	if got, _ := os.ReadFile(calls); string(got) != strings.Repeat("podman validate-all\n", 3) {
		t.Errorf("the agents were called for:\n%s", got)
	}
}
