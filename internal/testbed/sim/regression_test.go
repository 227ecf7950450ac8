package sim

import (
	"strings"
	"testing"
	"time"
)

// TestRegressions runs seeds that once failed, each with what was wrong then. What
// a seed does changes with the mix of faults, hence the faults are written down.
func TestRegressions(t *testing.T) {
	migrating := shape(2)
	migrating.Migrate, migrating.Promotable = true, true
	promotable := shape(2)
	promotable.Promotable = true
	for _, r := range []struct {
		name   string
		shape  Shape
		faults []Fault
	}{
		{"a history that is erased while a renumbered clone runs", promotable, []Fault{
			at(10, "crash leader", 1, 15), at(14, "refresh", 1, 1), at(20, "refresh", 2, 1), at(40, "refresh", 1, 1),
		}},
		{"a promoted instance that is found unpromoted", promotable, []Fault{
			at(10, "service dies", 1, 1), at(10.2, "refresh", 1, 1), at(20, "service dies", 2, 1), at(20.2, "refresh", 2, 1),
		}},
		{"a disk that was set back, and whose leader beats before it is heard", shape(3), []Fault{
			at(20, "set back", 2, 3), at(45, "set back", 1, 3),
		}},
		{"a migration whose ends lose their daemons", migrating, []Fault{
			at(10, "migration cut", 1, 3).with(2), at(30, "migration cut", 2, 3).with(1), at(50, "migration cut", 1, 3).with(2), at(70, "migration cut", 2, 3).with(1),
		}},
		{"a node that stands still is not heard: people do not say for that that it is off", noFencing(shape(3)), []Fault{
			at(10, "pause", 1, 3), at(10.8, "confirm heard", 1, 8), at(35, "pause", 2, 3), at(35.8, "confirm heard", 2, 8),
			at(60, "pause", 3, 3), at(60.8, "confirm heard", 3, 8),
		}},
		{"a voter is left behind what was written with a change of voters", shape(3), []Fault{at(10, "left behind", 1, 15), at(50, "left behind", 2, 15)}},
		{"a pair of which one has lost its disk", shape(2), []Fault{at(20, "lose disk", 2, 5)}},
	} {
		t.Run(r.name, func(t *testing.T) {
			t.Parallel()
			for seed := range uint64(3) {
				r.shape.Seed = 2000 + seed
				got := RunFaults(r.shape, r.faults, Options{Length: 90 * time.Second})
				for _, b := range got.Breaches {
					t.Errorf("seed %d: %v", r.shape.Seed, b)
				}
			}
		})
	}
}

// TestRegressionSeeds runs seeds that broke a rule when a run had neither stuck streams
// nor faults that fit its world: without those.
func TestRegressionSeeds(t *testing.T) {
	replay(t, []failed{
		{2112721, "a disk set back to when its node was the only voter, whose node leads as soon as it hears the others"},
		{4000520, "a pair of which one leaves, while the disk of the leader knows last that it is alone: nobody could be elected"},
		{21005961, "a start that waits for a grant whose release was proposed when its transition ended"},
		{21006661, "a promoted instance that did not stop, of which its daemon knows no more since it was started again"},
		{20004128, "a sole voter by its state, whose log says that others vote, and who was elected by them"},
		{20001686, "the daemon of a helper dies, whose call has to be waited for"},
		{20002578, "voters that could not decide by themselves come into force when another one is gone for good"},
		{30001382, "a lease that was long when the node joined, and is told shorter while an answer still holds"},
		{31003578, "the same, of a node that was just admitted"},
		{30003522, "a node that was cut off learns that another one had left everything, which is back since"},
	}, func(s Shape, length time.Duration) []Fault {
		return inOrder(mixed(s, length, s.rand(2)), beside(s, length, s.rand(5)))
	})
}

// TestRegressionWholeSeeds runs seeds that broke a rule when a run had no requests that
// are held up: without those.
func TestRegressionWholeSeeds(t *testing.T) {
	replay(t, []failed{
		{61000438, "what an administrator wants fenced is tried again"},
		{80004294, "an order is refused while one of an earlier leader for the same service is still under way"},
		{100012383, "a node leaves while it is still asked what runs there: its watchdog is released"},
		{100010398, "a node is back with an empty disk while a witness leads beside the only other one"},
		{100005819, "quorum was forced, and the one that went on alone lost power before the third one knew of it"},
		{100008988, "people say of a node that it is off where there is no leader, while another one hears it"},
	}, func(s Shape, length time.Duration) []Fault {
		return inOrder(mixed(s, length, s.rand(2)), stuckStreams(s, length, s.rand(6)), beside(s, length, s.rand(5)), fitting(s, length, s.rand(7)))
	})
}

// TestRegressionPresentSeeds runs seeds that broke a rule when no records were lost:
// without that.
func TestRegressionPresentSeeds(t *testing.T) {
	replay(t, []failed{
		{120013192, "links that had failed again and again fail once more when what was delayed has come"},
		{120010654, "people clean up before a node has reported what failed there"},
		{130004498, "a lost node is one of two voters, and its daemon is away when its time would have passed"},
		{145002944, "a daemon whose operation a fault waited for is not killed after the faults have ended"},
	}, func(s Shape, length time.Duration) []Fault {
		return inOrder(mixed(s, length, s.rand(2)), stuckStreams(s, length, s.rand(6)), beside(s, length, s.rand(5)), fitting(s, length, s.rand(7)), lateRequests(s, length, s.rand(8)), ofThree(s, length, s.rand(9)))
	})
}

// TestRegressionBusySeeds runs seeds that broke a rule where agents take seconds.
func TestRegressionBusySeeds(t *testing.T) {
	replayIn(t, busyShape, []failed{
		{181, "a start has ended, and the plan that comes before that is committed has it once more"},
		{465, "what has just started is found running, and nobody is told of its start"},
		{1041, "the records are gone of what started after the last result that was committed"},
		{283, "leading was suspended for so long that what the next step waited for was stopped"},
	}, func(s Shape, length time.Duration) []Fault {
		return inOrder(mixed(s, length, s.rand(2)), stuckStreams(s, length, s.rand(6)), beside(s, length, s.rand(5)), fitting(s, length, s.rand(7)), lateRequests(s, length, s.rand(8)), ofThree(s, length, s.rand(9)), lostRecords(s, length, s.rand(20)))
	})
}

// TestRegressionStopSeeds: seeds that failed with stops of the whole cluster, and of daemons
// during maintenance, among the faults.
func TestRegressionStopSeeds(t *testing.T) {
	replayIn(t, busyShape, []failed{
		{200000378, "people stop a daemon after the faults are over, and never start it"},
		{200004719, "the truth expects a notification of what began during maintenance"},
		{200005280, "the truth expects a death to be known before the first monitor"},
		{200008976, "the truth expects a stop to be known that no leader could be told of"},
		{200010397, "an unfencing of a former boot holds up that of this one"},
		{300000084, "a start outlives its daemon, and nobody is told of it"},
	}, planFaults)
}

// TestRegressionLateLeader: a device tells a booted host that its peer has no power. Its daemon is
// stopped, and the next one leads long after that peer has booted. SAFETY.md#boot allows this.
func TestRegressionLateLeader(t *testing.T) {
	replayIn(t, shapeOf, []failed{{12274004152, "the checker forgot the device's answer"}}, planFaults)
}

func TestRegressionLateEvents(t *testing.T) {
	replayIn(t, shapeOf, []failed{
		{1228170044, "a clone gets a second instance beside one whose stop failed across a daemon restart"},
		{1228170080, "forced quorum takes effect after the excluded node has rejoined"},
		{179903011910039, "a joining node was not told of a member that had dropped its state, and later led"},
		{179903011910870, "the last check of the status came while a report was still on its way"},
		{179903726820375, "an image that arrives after a restart stops the last working instance again"},
		{179903759230825, "a standby ends just after a restart that it has allowed"},
		{179905100000585, "the holder's site restarts between two observations, and its address moves"},
		{179915059410455, "a peer recovers one page while another begins to fail, and takes the address"},
		{179903759230998, "the answer to a stale satellite waits although the core claims to rest"},
		{905600000, "a tie ends by an old pass of a peer that is about to fail the same page"},
		{905600120, "the restart of a sole instance is committed after a second one has started"},
		{905600457, "a probe hides a node's own start, and the leader's order repeats it"},
	}, planFaults)
}

func TestRegressionRevocationSeeds(t *testing.T) {
	for _, s := range []failed{
		{701041320497, "a former primary is removed and joins again, and no administrator rebuilds it"},
		{701041320671, "the status shows a stall of the commits for two seconds after its end"},
	} {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			for _, b := range Run(s.seed, Options{Length: 2 * time.Minute, Revocation: true}).Breaches {
				t.Errorf("seed %d: %v", s.seed, b)
			}
		})
	}
}

func TestRegressionLostHostSeeds(t *testing.T) {
	for _, s := range []failed{
		{905500000, "a leaving node waits to migrate a guest whose grant names the lost node"},
		{905500149, "an update halts because a dead node is declared lost during its turn"},
		{905500323, "a rolling reboot waits for the vote of the lost witness"},
		{905500463, "the administrator stops a witness whose daemon has not started yet"},
		{179915786510136, "a rolling reboot begins after a blackout, before the dead node is declared lost"},
		{179915786510697, "a rolling reboot halts at a guest whose grant names the lost node"},
		{179915786510916, "the returning node has to pull an image"},
		{179916917120177, "a promotion waits for a role that an aborted plan gave to a node whose start was under way"},
		{179916917120481, "the leader dies after it has granted a migration, and the target never exits"},
		{179916990730812, "an update halts because its node dies while the new process starts"},
		{179917194350789, "a migration waits for the grant of one that a dead leader had planned to another node"},
		{179917060040764, "a node leaves after a blackout, before the dead node is declared lost"},
	} {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			for _, b := range Run(s.seed, Options{Length: 3 * time.Minute, LostHost: true}).Breaches {
				t.Errorf("seed %d: %v", s.seed, b)
			}
		})
	}
}

// A primary that is blocked by a failed stop seals itself, and a service that needs its promotion starts.
func TestRegressionDemotedWhileBlocked(t *testing.T) {
	for _, b := range Run(801041440495, Options{Length: 3 * time.Minute, Revocation: true}).Breaches {
		t.Error(b)
	}
}

// A node is lost before its first probes, so every start waits for a fencing that keeps failing.
func TestRegressionLostBeforeItsProbes(t *testing.T) {
	for _, b := range Run(905100413, Options{Length: 3 * time.Minute, Volume: true}).Breaches {
		t.Error(b)
	}
}

// failed is a seed of three minutes that once broke a rule, and what was wrong then.
type failed struct {
	seed uint64
	name string
}

func replay(t *testing.T, seeds []failed, faults func(Shape, time.Duration) []Fault) {
	replayIn(t, plainShape, seeds, faults)
}

func replayIn(t *testing.T, shape func(uint64) Shape, seeds []failed, faults func(Shape, time.Duration) []Fault) {
	const length = 3 * time.Minute
	for _, s := range seeds {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			world := shape(s.seed)
			for _, b := range RunFaults(world, faults(world, length), Options{Length: length}).Breaches {
				t.Errorf("seed %d: %v", s.seed, b)
			}
		})
	}
}

// The order to start a site arrives after the commit of the start that its node made without a leader.
func TestRegressionOrderCrossesOwnStart(t *testing.T) {
	for _, b := range Run(801041450901, Options{Length: 3 * time.Minute}).Breaches {
		t.Error(b)
	}
}

// A fencing begins as the whole cluster stops, and its target is the first leader after the start.
func TestRegressionOfflineLeaderInheritsItsFencing(t *testing.T) {
	for _, b := range Run(801041520316, Options{Length: 3 * time.Minute, Revocation: true}).Breaches {
		t.Error(b)
	}
}

func TestRegressionCleanupsAndLostRecords(t *testing.T) {
	const length = 3 * time.Minute
	for _, s := range []struct {
		failed
		options Options
	}{
		{failed{179915212210083, "a reclassification ends before a node without records has probed its speaker"}, Options{Length: length}},
		{failed{179916145820674, "a removed node exits before its disk has the removal, and its next daemon starts the speaker"}, Options{Length: length}},
		{failed{179915212210298, "a start ends after the cleanup of an instance that no device could fence"}, Options{Length: length}},
		{failed{179915212210758, "a cleanup keeps a new primary that was to be demoted, and nobody is notified"}, Options{Length: length, Tiebreaker: true}},
		{failed{179915212210002, "the status is checked before a daemon has tried its failed disk again"}, Options{Length: length, Volume: true}},
	} {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			for _, b := range Run(s.seed, s.options).Breaches {
				t.Errorf("seed %d: %v", s.seed, b)
			}
		})
	}
}

// The site hangs on a node in maintenance, which holds the address, while a lost node may run it too.
func TestRegressionSiteFailsInMaintenanceBesideALostNode(t *testing.T) {
	for _, b := range Run(179916990730029, Options{Length: 3 * time.Minute, Tiebreaker: true}).Breaches {
		t.Error(b)
	}
}

// A node is asked to leave during a slow start, and then migrates that service for longer than leavePatience.
func TestRegressionNoAlarmWhileALeavingNodeWorks(t *testing.T) {
	var trace strings.Builder
	for _, b := range Run(179916854310803, Options{Length: 3 * time.Minute, LostHost: true, Trace: &trace}).Breaches {
		t.Error(b)
	}
	if strings.Contains(trace.String(), "cannot leave") {
		t.Error("an alarm asks the administrator to stop a service that the cluster is moving")
	}
}

// Full disks delay the report of a missed push by 40 s, and the address moves when that commits.
func TestRegressionLateReportOfAMissedPush(t *testing.T) {
	for _, b := range Run(179917194350645, Options{Length: 3 * time.Minute}).Breaches {
		t.Error(b)
	}
}
