package acceptance

import (
	"errors"
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

func TestContainerRecipe(t *testing.T) {
	tier.Release(t)
	Need(t, "podman", "crun", "catatonit", "busybox-static", "docker-registry", "apache2-utils")
	t.Parallel()
	l, ctx := labtest.UpWithSystemd(t, lab.Spec{Nodes: 3, Links: 1}), t.Context()
	if err := errors.Join(l.ConfigurePodman(ctx), l.StartRegistry(ctx, "REGISTRY_PASSWORD"), l.PushImage(ctx, "shop:1", "one"), l.PushImage(ctx, "shop:2", "two")); err != nil {
		t.Fatal(err)
	}
	serves := func(word string) {
		t.Helper()
		labtest.Eventually(t, patience, "the address serves "+word, func() bool { return l.AskServer(ctx, lab.ServiceTarget.Addr()) == word })
	}
	Follow(t, l, "container.md")
	serves("two")
	if err := l.StopRegistry(ctx); err != nil {
		t.Fatal(err)
	}
	labtest.Shell(t, l, "host1", "ha apply --yes /root/cluster.hcl; ha config rollback --yes; ha wait; ha "+labtest.Check)
	serves("one")
	s, err := l.ClusterStatus(ctx)
	if err != nil {
		t.Fatal(err)
	}
	if err := l.Crash(lab.PlaceOf(s, "site-ip")); err != nil {
		t.Fatal(err)
	}
	serves("one")
}
