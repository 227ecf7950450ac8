//go:build mutants

package sim

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"linuxha/internal/cluster/mutant"
)

// HA_SIM_BREAK breaks a rule in every test of this process.
func init() { mutant.Current = os.Getenv("HA_SIM_BREAK") }

// TestScenariosCatch: a scenario that is there for a clause of a safety rule fails
// without that clause.
func TestScenariosCatch(t *testing.T) {
	for _, x := range []struct{ scenario, broken string }{
		{"TestThreeToTwoToOne", "say that voters are synced when they are applied"},
		{"TestThreeToTwoToOne", "vote though the other may not know the voters"},
		{"TestOnlyASatelliteHearsIt", "call off whom nobody has sought"},
		{"TestForceOnASatellite", "call off whom nobody has sought"},
		{"TestASatelliteLeadsAtOnce", "accuse whom one has not watched"},
		{"TestALeaderMissesASatellite", "go by the satellites that heartbeats name"},
		{"TestASatelliteMissesAllChanges", "answer only whom one watches"},
		{"TestABootedSatelliteShootsNobody", "make sure of whom one does not watch"},
		{"TestTwoToThree", "vote with a change of voters under way"},
		{"TestTheWitnessLeavesWithTheNode", "a witness votes beside any number of nodes"},
		{"TestTheWitnessLeadsBriefly", "a witness never campaigns"},
		{"TestAPrimaryFailsItsProbe", "a failed probe shows no primary"},
		{"TestCutOffAsDetectionSlows", "lengthen the lease before others count it"},
		{"TestTheGroundFailsDuringAStart", "stop what an operation under way rests on"},
		{"TestNoSupplyIsSwitchedOnLate", "switch on who is up again"},
		{"TestDetachedKeepsWhatItHolds", "who detaches holds nothing"},
		{"TestFencedOneAfterTheOther", "fence any number of nodes"},
		{"TestFencingThatLeavesTheBootAlive", "a device that leaves the boot alive is a vote"},
		{"TestPairWithoutFencing", "time is the vote of a pair"},
		{"TestPairWithoutFencing", "without a device silence is the vote"},
		{"TestLeaveIsNoVote", "without a device silence is the vote"},
		{"TestLeftBehindByTheVotersOfBefore", "vote without what the voters of before had committed"},
		{"TestFiveToOne", "vote though the other may not know the voters"},
		{"TestTwinSoleVoters", "a boot keeps the right to decide"},
		{"TestTwinByForce", "a boot keeps the right to decide"},
		{"TestTwoReturnBesideAForcedOne", "a boot keeps the right to decide"},
		{"TestTwoReturnWhoHoldTheForcedOneForOff", "a boot keeps the right to decide"},
		{"TestOldSoleVoterBesideTwo", "a boot keeps the right to decide"},
		{"TestTwinsShoot", "a boot keeps the right to decide"},
		{"TestLastBootsAlone", "a boot keeps the right to decide"},
		{"TestHistoriesApart", "a boot keeps the right to decide"},
		{"TestForcedAnywhere", "a boot keeps the right to decide"},
		{"TestLastNeverReturns", "force quorum where less is known"},
		{"TestForceBesideAStoppedDaemon", "leave out who gives a sign of life"},
		{"TestForceBesideWhoAsk", "leave out who gives a sign of life"},
		{"TestNewMemberWhileMostAreAway", "admit new members while most are away"},
		{"TestAllAreAskedToStop", "who is asked to stop leaves alone"},
		{"TestStoppedAndStartedTooEarly", "start again though daemons are about to end"},
		{"TestPartedBehindAFollower", "grant beside another history"},
		{"TestTheOldCopyIsDropped", "use what is torn or set back"},
		{"TestAnOldVoter", "hear other lineages"},
		{"TestRemovalOfWhatIsNotOff", "remove a node that is not confirmed off"},
		{"TestOrdersWithoutACommit", "start before the grant is committed"},
		{"TestWatchdogs", "feed the watchdog without contact"},
		{"TestWatchdogs", "count the watchdog without the lease"},
		{"TestWatchdogs", "renew leases without a majority"},
		{"TestWatchdogs", "give lost nodes contact"},
		{"TestWatchdogs", "count the lease from receipt"},
		{"TestTimeCountsAnewAfterAPair", "count the watchdog from before a pair"},
		{"TestTimeCountsAnewAfterAPair", "keep as a pair with a change of voters under way"},
		{"TestAMigrationWaitsForItsTarget", "migrate to who does not expect it"},
		{"TestAnswerOfALateFencing", "admit while a fencing is open"},
		{"TestConfirmWhileHeard", "confirm what is heard"},
		{"TestPolicies", "without quorum keep everything"},
		{"TestPairMatrix", "a failed fencing is a vote"},
		{"TestFenceDeviceWithoutPower", "a failed fencing counts"},
		{"TestUpgrade", "use a format that not all know"},
		{"TestARequestIsCarriedOutOnce", "carry out a request twice"},
		{"TestScenarios/an_operation_whose_daemon_dies", "forget the records of operations"},
		{"TestRecordsGone", "a probe without a record finds nothing"},
		{"TestRecordsGoneAndCutOff", "without records nothing runs"},
		{"TestAMistypedAgent", "stop what never started"},
		{"TestAMistypedAgent", "nothing follows what was forgotten"},
		{"TestOneCauseOneHost", "one cause costs any number of nodes"},
		{"TestAPlanInterrupted", "begin beside what is under way"},
		{"TestStateLostServicesRun", "shoot who asks to be let in"},
		{"TestNoBystanderIsShot", "shoot who asks to be let in"},
		{"TestASuspectReturns", "fence a suspect at once"},
		{"TestTheSwitchReboots", "stop as soon as the lease ends"},
		{"TestWhatDependsOnASuspectKeepsRunning", "carry out a plan while a suspect may return"},
		{"TestTheSwitchReboots", "count the time without a majority"},
		{"TestWatchdogsGetNoGrace", "keep services beyond a lease that others count"},
		{"TestBackWithoutAFenceDevice", "only another boot ends a failed fencing"},
		{"TestNoReadmissionDuringACall", "readmit while a device is called"},
		{"TestARebootDuringTheFencing", "admit a boot by any heartbeat"},
		{"TestBlockedTCPCostsOneReboot", "admit a boot by any heartbeat"},
		{"TestAPairWaitsForAnIdleHostThatIsAway", "race an absent peer"},
		{"TestACutWaitsForAnInheritedUnfencing", "an unfencing that has ended has no call under way"},
		{"TestTheFitterOfTwoSurvives", "two voters race without a ranking"},
		{"TestACallEndsWhenThePeerIsBack", "let a call go on when the peer is back"},
		{"TestAReloadWaitsForTheRace", "restart in the middle of a fencing race"},
		{"TestThePeerDiesWhileItLeaves", "a departure is a change of voters like any other"},
		{"TestATicketEndsWithItsSite", "a ticket outlives its site"},
		{"TestSlowDisksElect", "campaign while votes are being written"},
		{"TestAStalledDisk", "a short disk stall is a loss"},
		{"TestAStalledDisk", "lead with a stalled disk"},
		{"TestAllDisksStall", "blame a disk that stalled with all others"},
	} {
		t.Run(x.scenario+" "+strings.ReplaceAll(x.broken, " ", "_"), func(t *testing.T) {
			cmd := exec.Command(os.Args[0], "-test.run=^"+strings.ReplaceAll(x.scenario, "/", "$/^")+"$", "-test.count=1")
			cmd.Env = append(os.Environ(), "HA_SIM_BREAK="+x.broken)
			out, err := cmd.CombinedOutput()
			if err == nil {
				t.Errorf("%s passes though this is broken: %s", x.scenario, x.broken)
			} else if !strings.Contains(string(out), "--- FAIL") {
				t.Errorf("%s: %v\n%s", x.scenario, err, out)
			}
		})
	}
}
