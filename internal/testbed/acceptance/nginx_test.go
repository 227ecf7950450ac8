package acceptance

import (
	"strings"
	"testing"
	"time"

	"linuxha/internal/policy/traffic"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

func TestNginx(t *testing.T) {
	tier.CI(t)
	labtest.NeedPrograms(t, "/usr/sbin/nginx")
	t.Parallel()
	l := labtest.UpWithSystemd(t, lab.Spec{Nodes: 2, Links: 1})
	Follow(t, l, "nginx.md")
	holders, err := l.WatchHolders(t.Context(), lab.ServiceTarget.Addr())
	if err != nil {
		t.Fatal(err)
	}
	defer holders.Stop()
	servedBy := func(not string) (holder string) {
		t.Helper()
		labtest.Eventually(t, 20*time.Second, "another host than "+not+" serves", func() bool {
			holder = holders.Current()
			return holder != "" && holder != not && l.AskServer(t.Context(), lab.ServiceTarget.Addr()) == "</html>"
		})
		return holder
	}
	holder := servedBy("none")
	if tier.IsRelease() { // systemd takes its time to stop workers that hang
		hung := holder
		labtest.Shell(t, l, hung, "pkill -STOP -P $(cat /run/nginx.pid)")
		holder = servedBy(hung)
		labtest.Eventually(t, time.Minute+traffic.RecoveryTime, "nginx is restarted", func() bool {
			states := labtest.Shell(t, l, hung, "ps -o stat= -C nginx || true")
			return states != "" && !strings.Contains(states, "T")
		})
	}
	if err := l.Crash(holder); err != nil {
		t.Fatal(err)
	}
	servedBy(holder)
	if shared := holders.Shared(); shared != nil {
		t.Errorf("several hosts answered: %v", shared)
	}
}

func TestBalancedSite(t *testing.T) {
	tier.Release(t)
	labtest.NeedPrograms(t, lab.NginxProgram, lab.NftProgram, lab.WrkProgram)
	t.Parallel()
	l := labtest.UpWithSystemd(t, lab.Spec{Nodes: 3, Links: 1})
	Follow(t, l, "balanced-site.md")
	labtest.Eventually(t, 20*time.Second, "three hosts have a share", func() bool {
		return strings.Count(labtest.Shell(t, l, "host1", "ha status | grep balances: || true"), "%") == 3
	})
	traffic, err := l.UnderTraffic(t.Context(), lab.ServiceTarget.Addr(), true, func() error {
		_, err := l.Shell(t.Context(), "host1", "ha resource restart site")
		return err
	})
	if err != nil || traffic.Failed > 0 || traffic.Requests == 0 {
		t.Errorf("a rolling restart: %v\n%s", err, traffic.Report)
	}
}
