package migrate

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/internal/compat/migrate/steps"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// The one difference is the short dc-deadtime.
const start, back = "ha migrate start --yes --accept-differences", "ha migrate back --yes"

func (s *site) migrate() {
	s.Helper()
	s.expect(start, 0, "ha manages the services.")
	s.sh("host1", "ha wait")
	s.everywhere(`[ $(systemctl is-enabled pacemaker) = masked ]; [ -z "$(pidof corosync; find /run/systemd/system -name 50-pacemaker.conf)" ]`)
}

func (s *site) migrateBack() {
	s.Helper()
	s.expect(back, 0, "Pacemaker manages the services.")
	s.sh("host1", `[ $(systemctl is-active ha) = inactive ]; crm_resource --wait`)
	for _, node := range s.lab.Nodes() {
		s.await(node, `[ "$(echo $(systemctl is-active ha; systemctl is-enabled ha pacemaker))" = "inactive disabled enabled" ]`)
	}
}

func (s *site) awaitNodes() {
	s.Helper()
	for _, node := range s.lab.Nodes() {
		s.await(node, "ha wait --timeout 5s")
	}
}

// The failover under ha makes the records in Pacemaker's stored CIB stale.
func TestMigrateAndBack(t *testing.T) {
	tier.Release(t)
	t.Parallel()
	for name, w := range map[string]workload{"nginx": nginx, "pgsql": pgsql} {
		for _, nodes := range []int{2, 3} {
			t.Run(fmt.Sprint(name, nodes), func(t *testing.T) {
				s := newSite(t, nodes, w)
				s.undisturbed(s.migrate)
				s.await("host1", "ha ready")
				if name == "nginx" {
					s.await("host2", "ls /etc/systemd/system/nginx.service.d/50-linux-ha-exclusive.conf")
				}
				s.failOver()
				s.awaitNodes()
				s.sh("host1", "ha resource cleanup")
				s.awaitService()
				s.sh("host2", "systemctl unmask pacemaker; systemctl disable pacemaker") // as the hint of other-manager says
				s.undisturbed(s.migrateBack)
				s.everywhere("! ls /etc/systemd/system/*.d/50-linux-ha-exclusive.conf")
				s.awaitService()
				s.failOver()
			})
		}
	}
}

func TestMigrateRefusesAndUndoes(t *testing.T) {
	tier.Release(t)
	s := newSite(t, 2, nginx)
	s.undisturbed(func() {
		s.expect(back, 1, "nothing to undo")
		s.expect("ha migrate start --yes", 1, "dc_deadtime", "nothing was changed")
		s.sh("host1", "crm_attribute --name dc-deadtime --delete")
		s.expect("ha migrate check", 0, "5 of 5 situations")
		s.sh("host2", "echo BZh9 >/var/lib/pacemaker/pengine/pe-input-999.bz2")
		s.expect("ha migrate check | grep -e ' [1-9][0-9]* past' -e 999", 0, "past transitions", "pe-input-999.bz2 on host2: not compared")
		s.sh("host1", "crm_attribute --name dc-deadtime --update 5s")
		s.expect("cibadmin --query | ha import --name web - >/tmp/c.hcl 2>/dev/null; ha apply --yes /tmp/c.hcl", 2, "Pacemaker is running, and also manages the unit nginx.service")

		// Pacemaker does not monitor the spare, so only ha's probes find the second copy.
		spare := map[string]string{"host1": "host2", "host2": "host1"}[s.holder()]
		s.sh(spare, "systemctl start nginx")
		s.expect(start, 1, "only ha sees nginx running on "+spare, "Pacemaker manages the services again")
		s.expect("ha status", 0, "Pacemaker manages the services again")
		s.expect("ha maintenance off", 2, "Pacemaker is running")
		s.expect("ha maintenance on --for 10m", 2, "Pacemaker is running")
		s.sh(spare, "systemctl stop nginx")
		s.migrate()

		s.sh(spare, "systemctl unmask pacemaker corosync")
		s.await("host1", "ha status | grep 'Pacemaker starts at boot'")
		s.sh(spare, "systemctl start pacemaker")
		s.await("host1", "ha check | grep 'CRITICAL.*Pacemaker is running'")
		s.expect("ha ready", 3, "Pacemaker is running")

		s.sh("host1", "ha config set --yes resource.nginx.meta.migration_threshold=7")
		s.expect(back, 1, "resource nginx was changed", "nothing was changed")
		s.await(spare, "crm_resource --resource site --meta --set-parameter target-role --parameter-value Stopped")
		s.expect(back+" --accept-differences", 1, "Pacemaker would stop", "ha manages the services again")
		s.await("host1", "ha ready")
	})
	s.sh(s.holder(), "systemctl stop nginx")
	s.await("host1", back+" 2>&1 | grep 'nginx has failed on'")
}

// interrupt kills a command as it begins a step, and checks what that leaves.
func (s *site) interrupt(command string, step steps.Step) {
	s.Helper()
	s.expect(fmt.Sprintf(`coproc { exec %s 2>&1; }; pid=$!; sed -u '/%s/q' <&${COPROC[0]}; kill -KILL $pid; wait $pid`, command, step), 137)
	s.checkManagers()
}

func (s *site) checkManagers() {
	s.Helper()
	pacemaker := s.everywhere(`crm_attribute --quiet --query --name maintenance-mode --default false 2>/dev/null || true`)
	if cfg := s.sh("host1", "ha config show --json"); slices.Contains(pacemaker, "false") && strings.Contains(cfg, "nginx") && !strings.Contains(cfg, "maintenance-mode") {
		s.Fatal("both managers are active")
	}
	for _, node := range s.lab.Nodes() {
		s.await(node, `ha status | grep "'ha migrate start' gives the services to ha"`)
	}
}

// powerCycle leaves the host off until Pacemaker has handled the crash, or a late fencing could hit
// the next command. That fencing may start the host first.
func (s *site) powerCycle(node string) {
	s.Helper()
	s.must(s.lab.Crash(node))
	survivor := s.lab.Nodes()[slices.IndexFunc(s.lab.Nodes(), func(n string) bool { return n != node })]
	handled := "! systemctl is-active pacemaker || { ! crm_node --partition | grep " + node + " && crm_resource --wait --timeout 5s; }"
	labtest.Eventually(s.T, 2*time.Minute, "Pacemaker handles the crash", func() bool {
		time.Sleep(time.Second)
		_, off := s.try(node, "true")
		_, pending := s.try(survivor, handled)
		return off == nil || pending == nil
	})
	_ = s.lab.Start(node)
	s.awaitNodes()
	s.checkManagers()
}

func TestMigrateInterrupted(t *testing.T) {
	tier.Release(t)
	t.Parallel()
	forward := []steps.Step{steps.AwaitHA, steps.StartPacemaker, steps.PausePacemaker, steps.Load, steps.VerifyHA, steps.StopPacemaker, steps.ResumeHA}
	backward := []steps.Step{steps.PauseHA, steps.StartPacemaker, steps.HandBack, steps.VerifyPacemaker, steps.ParkHA, steps.ResumePacemaker}
	each := func(s *site, command string, all []steps.Step, reboot bool) {
		for _, step := range all {
			if s.interrupt(command, step); reboot {
				s.powerCycle(map[string]string{"host1": "host2", "host2": "host1"}[s.holder()])
			}
		}
	}
	for name, rebootsAtStart := range map[string]bool{"spare reboots during start": true, "spare reboots during back": false} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t, 2, nginx)
			s.undisturbed(func() {
				each(s, start, forward, rebootsAtStart)
				s.migrate()
				each(s, back, backward, !rebootsAtStart)
				s.migrateBack()
			})
		})
	}
	t.Run("holder reboots during back", func(t *testing.T) {
		s := newSite(t, 2, nginx)
		s.migrate()
		s.interrupt(back, steps.HandBack)
		s.powerCycle(s.holder())
		s.expect(back, 1, "Pacemaker would start", "ha manages the services again")
		s.awaitService()
		s.awaitNodes()
		s.interrupt(back, steps.ParkHA)
		s.powerCycle(s.holder())
		s.migrateBack()
		s.awaitService()
		s.holder()
	})
	t.Run("holder reboots during start", func(t *testing.T) {
		s := newSite(t, 3, nginx)
		s.interrupt(start, steps.VerifyHA)
		s.powerCycle(s.holder())
		s.expect(start, 1, "ha would start", "Pacemaker manages the services again")
		s.awaitService()
		s.interrupt(start, steps.StopPacemaker)
		s.powerCycle(s.holder())
		s.migrate()
		s.awaitService()
		s.undisturbed(func() {
			s.migrateBack()
			s.everywhere("systemctl start ha")
			s.awaitNodes()

			// An administrator finishes by hand. The stale CIB must not be imported again.
			s.interrupt(start, steps.VerifyHA)
			s.everywhere("systemctl stop pacemaker")
			s.sh("host1", "ha maintenance off; ha config set --yes resource.nginx.meta.priority=77")
			s.migrate()
			s.everywhere("systemctl is-enabled ha; ha config show | grep 'priority.*77'")
		})
	})
}

// After an interruption, an administrator lets a manager act, and puts it in maintenance again.
// Either command must then use that manager's records, which an attribute stands for.
func TestMigrateAfterAManagerWasResumedByHand(t *testing.T) {
	tier.Release(t)
	t.Parallel()
	const record, haTools = "crm_attribute --node host1 --name data-status ", "PATH=/run/ha/sbin:$PATH; "
	finish := func(s *site, command string) {
		if command == "start" {
			s.migrate()
			s.expect(haTools+record+"--query", 0, "value=current")
		} else {
			s.migrateBack()
			s.expect(record+"--query", 0, "value=current")
		}
	}
	t.Run("parked ha, then start", func(t *testing.T) {
		s := newSite(t, 2, nginx)
		s.sh("host1", `cibadmin --modify --scope configuration --xml-text '<configuration><alerts><alert id="pager" path="/bin/true"/></alerts></configuration>'`)
		s.undisturbed(func() {
			s.migrate()
			const show = "ha config show | grep -v '^#'"
			s.expect(show+" | tee /tmp/before.hcl", 0, "pager")
			s.interrupt(back, steps.ResumePacemaker)
			s.everywhere("systemctl stop pacemaker")
			s.expect("ha fence --yes host2", 1, "fencing is suspended")
			s.sh("host1", show+" | grep pager; ha maintenance off; ha maintenance on")
			s.migrate()
			s.expect(show+" | diff /tmp/before.hcl -", 0)
		})
	})
	for _, command := range []string{"start", "back"} {
		t.Run("ha, then "+command, func(t *testing.T) {
			s := newSite(t, 2, nginx)
			s.sh("host1", record+"--update stale")
			s.undisturbed(func() {
				s.interrupt(start, steps.VerifyHA)
				s.everywhere("systemctl stop pacemaker")
				s.sh("host1", haTools+"ha maintenance off; "+record+"--update current; ha maintenance on")
				finish(s, command)
			})
		})
		t.Run("Pacemaker, then "+command, func(t *testing.T) {
			s := newSite(t, 2, nginx)
			s.sh("host1", record+"--update stale")
			s.undisturbed(func() {
				s.migrate()
				s.interrupt(back, steps.VerifyPacemaker)
				s.sh("host1", "crm_attribute --name maintenance-mode --delete; "+record+"--update current; crm_resource --wait")
				s.await("host1", "grep -q current /var/lib/pacemaker/cib/cib.xml")
				s.sh("host1", "crm_attribute --name maintenance-mode --update true")
				for _, node := range s.lab.Nodes() {
					s.await(node, "grep -q maintenance-mode /var/lib/pacemaker/cib/cib.xml")
				}
				finish(s, command)
			})
		})
	}
}

// The holder and its fence device lose power. The test runs the commands that the refusal prints.
func TestMigrateWithALostHost(t *testing.T) {
	tier.Release(t)
	t.Parallel()
	for _, nodes := range []int{2, 3} {
		for phase, step := range map[steps.Phase]steps.Step{steps.Loading: steps.VerifyHA, steps.Switching: steps.StopPacemaker} {
			t.Run(fmt.Sprint(phase, nodes), func(t *testing.T) {
				s := newSite(t, nodes, nginx)
				s.sh("host1", "crm_resource --resource site --move --node host2 || true; crm_resource --wait; crm_resource --resource site --clear")
				s.interrupt(start, step)
				lost := s.holder()
				s.must(s.lab.Blackout(lost))
				s.await("host1", "ha status | grep 'fencing.*failed'")
				advice, _ := s.try("host1", start)
				s.Log(advice)
				for _, line := range regexp.MustCompile(`(here|on each node): +(.*)`).FindAllStringSubmatch(advice, -1) {
					for _, node := range s.lab.Nodes() {
						if node == "host1" || node != lost && line[1] != "here" {
							s.await(node, "timeout 125 "+strings.NewReplacer("HOST", lost, "fence confirm", "fence confirm --yes", "quorum force", "quorum force --yes").Replace(line[2]))
						}
					}
				}
				s.awaitService()
				s.Logf("%.0f s: the service is back", time.Since(s.began).Seconds())
				s.must(s.lab.Start(lost))
				s.await(lost, "systemctl is-active ha")
				s.undisturbed(func() {
					s.everywhere("systemctl start ha")
					if s.awaitNodes(); phase.WithHA() {
						s.migrate()
					} else {
						s.migrateBack()
					}
				})
			})
		}
	}
}
