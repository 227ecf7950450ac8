package sim

import (
	"fmt"
	"testing"

	"linuxha/internal/core/event"
)

// TestMigrationLosesAnEnd: a service migrates live, and at each step of that one
// of its ends, or the leader, is lost: its power, its daemon, or its links. Never
// does it run twice, and it runs again in the end.
func TestMigrationLosesAnEnd(t *testing.T) {
	fates := map[string]func(s *stage, n int){
		"loses power": func(s *stage, n int) { s.host(n).switchOff(); s.after(seconds(6), s.host(n).switchOn) },
		"loses its daemon": func(s *stage, n int) {
			s.host(n).kill()
			s.after(seconds(0.4), s.host(n).start)
		},
		"is cut off": func(s *stage, n int) {
			s.isolate(n)
			s.after(seconds(8), func() { s.heal(n) })
		},
	}
	for fate, do := range fates {
		for _, who := range []string{"source", "target", "leader"} {
			t.Run(fmt.Sprintf("the %s %s", who, fate), func(t *testing.T) {
				t.Parallel()
				for k := range 5 { // migrate_to begins, ends; migrate_from begins, ends; the source is stopped
					x := shape(3)
					x.Seed, x.Resources, x.Group, x.Migrate = uint64(5000+k), 1, 0, true
					playSeed(t, x, func(s *stage) {
						owners := s.truth.Owners("r1")
						source := s.byName[owners[0]].index + 1
						target := source%3 + 1
						victim := map[string]int{"source": source, "target": target, "leader": max(s.leader(), 1)}[who]
						sprung := s.when(stepMigrate, 0, min(k, 3), func(*Host) {
							if k < 4 {
								do(s, victim)
								return
							}
							s.after(seconds(0.01), func() { do(s, victim) })
						})
						s.host(max(s.leader(), 1)).request(moveTo(s.host(target).name), func(event.Reply) {})
						s.await(10, "it migrates", sprung)
						s.pass(20)
					})
				}
			})
		}
	}
}

// TestAMigrationFromALostNodeIsShown: the guest has arrived, but the source cannot report that.
func TestAMigrationFromALostNodeIsShown(t *testing.T) {
	x := noFencing(oneService(3))
	x.Migrate = true
	play(t, x, func(s *stage) {
		source := s.ownerFollows()
		target := s.host(s.next(source))
		s.pass(3)
		s.when(stepMigrate, 0, 1, func(*Host) { s.isolate(source) })
		s.host(s.leader()).request(moveTo(target.name), func(event.Reply) {})
		s.await(10, "it has arrived", func() bool { return target.agents.active["r1"] != nil })
		s.pass(40) // status is compared with the world
		s.heal(source)
	})
}

// TestADaemonRestartAfterTheHandover: the guest runs on the target, and is not restarted.
func TestADaemonRestartAfterTheHandover(t *testing.T) {
	for _, who := range []string{"source", "target"} {
		for _, during := range []string{"migrate_to", "migrate_from"} {
			t.Run(who+" during "+during, func(t *testing.T) {
				play(t, guestWorld(3), func(s *stage) {
					source := s.host(s.runs("r1"))
					target := s.host(s.next(source.index + 1))
					s.holdNext(during, source, target)
					s.wish(s.leader(), moveTo(target.name))
					end := map[string]*Host{"migrate_to": source, "migrate_from": target}[during]
					s.await(10, "it is under way", func() bool { return end.running(during) != nil })
					run := end.running(during)
					run.result = end.agents.effect(run.op, agentWell, run.peer)
					victim := map[string]*Host{"source": source, "target": target}[who]
					victim.kill()
					s.after(seconds(0.2), victim.start)
					s.after(seconds(0.3), func() { end.agents.end(run) })
					s.agent = nil
					guest := target.agents.active["r1"]
					s.never(30, "the guest is stopped", func() bool { return target.agents.active["r1"] != guest })
					if g := s.agreedState().GrantFor("r1", target.name); g == nil || len(g.Holders) != 1 {
						s.t.Errorf("%v: its grant is %v", s, g)
					}
				})
			})
		}
	}
}
