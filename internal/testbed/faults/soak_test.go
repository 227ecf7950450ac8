package faults_test

import (
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/internal/testbed/faults"
	"linuxha/internal/testbed/tier"
)

var (
	soakTime      = flag.Duration("soak", 30*time.Minute, "for how long TestSoak begins new rounds")
	soakSeed      = flag.Uint64("soak-seed", 0, "the seed of TestSoak; 0 takes a new one")
	soakDetection = flag.String("detection", "normal", "the detection of TestSoak: normal or patient")
	soakReplay    = flag.String("replay", "", "the steps.json of an earlier TestSoak, which replaces its other flags")
)

// soakSteps is what a soak has done. A replay does not depend on the table that they were drawn from.
type soakSteps struct {
	Seed      uint64
	Detection string
	Rounds    []faults.Scenario
}

// disturbance is an operation or a fault, and what ends it.
type disturbance struct {
	name string
	do   faults.Action
	undo []faults.Action
}

// disturbances returns the table of a soak, for two random hosts.
func disturbances(random *rand.Rand) []disturbance {
	hosts := []string{"$PRIMARY", "$REPLICA", "$OTHER"}
	random.Shuffle(len(hosts), reflect.Swapper(hosts))
	host, second := hosts[0], hosts[1]
	delay := time.Duration(random.IntN(600)) * time.Millisecond
	undo := func(actions ...faults.Action) []faults.Action { return actions }
	// Another disturbance of the round may have cost the quorum, or the only successor.
	attempt := func(command string) faults.Action { return mayFail(order(command)) }
	return []disturbance{
		{"crash", crash(host), undo(boot(host))},
		{"crash-of-holder", crash("$HOLDER"), undo(boot("$HOLDER"))},
		{"partition", faults.Action{Kind: faults.Isolate, On: host}, undo(faults.Action{Kind: faults.Heal, On: host})},
		{"shop-fails", breaks("$HOLDER", stopShop), undo(repairs("$HOLDER", startShop))},
		{"shop-fails-everywhere", breaks("$ALL", stopShop), undo(repairs("$ALL", startShop))},
		{"nginx-killed", mayFail(breaks("$HOLDER", "systemctl kill --signal KILL nginx")), nil},
		{"postgres-killed", mayFail(breaks(host, "pkill -KILL -x postgres")), nil},
		{"daemon-killed", breaks(host, "systemctl kill --kill-whom main --signal KILL ha"), nil},

		{"standby", attempt("ha node standby " + host + " --yes"), undo(order("ha node online " + host))},
		{"safe-standbys", safeStandbys(host, second, delay), undo(online(host + " " + second))},
		{"switchover", attempt("ha postgres switchover db --wait 1m"), undo(repairs("", "ha resource clear db"))},
		{"move", attempt("ha resource move nginx " + host), undo(repairs("", "ha resource clear nginx"))},
		{"restart-of-nginx", attempt("ha resource restart nginx"), nil},
		{"restart-of-db", attempt("ha resource restart db"), nil},
		{"stop-of-db", attempt("ha resource stop db"), undo(repairs("", "ha resource start db"))},
		{"rebuild", attempt("ha postgres rebuild db " + host + " --yes --wait 1m"), nil},
		{"setting", attempt(fmt.Sprintf(`ha config set --yes 'postgres.db.settings={ work_mem = "%dMB" }'`, 5+random.IntN(50))), nil},
		{"daemon-restart", mayFail(routine(host, "systemctl restart ha; ha wait --timeout 30s")), nil},
	}
}

// drawRound combines one or two disturbances. At least one host keeps its power and its network.
func drawRound(seed uint64, number int) faults.Scenario {
	random := rand.New(rand.NewPCG(seed, uint64(number)))
	var names []string
	var actions, undos []faults.Action
	for range 1 + random.IntN(2) {
		table := disturbances(random)
		d := table[random.IntN(len(table))]
		names, actions, undos = append(names, d.name), append(actions, d.do), append(undos, d.undo...)
	}
	// The other repairs need the hosts and their quorum.
	returnsHost := func(a faults.Action) bool { return a.Kind == faults.Boot || a.Kind == faults.Heal }
	random.Shuffle(len(undos), reflect.Swapper(undos))
	for _, a := range undos {
		if returnsHost(a) {
			actions = append(actions, a)
		}
	}
	actions = append(actions, slices.DeleteFunc(undos, returnsHost)...)
	return faults.Scenario{Name: fmt.Sprintf("%03d-%s", number, strings.Join(names, ",")), Actions: actions}
}

// soakRounds returns the source of a soak's rounds. It saves each before it is played.
func soakRounds(t *testing.T, steps *soakSteps) func() *faults.Scenario {
	path := filepath.Join(faults.RecordsDir(), "steps.json")
	must(t, os.MkdirAll(faults.RecordsDir(), 0o755))
	t.Logf("seed %d, detection %s; to take the same steps again: make soak REPLAY=%s", steps.Seed, steps.Detection, path)
	var end time.Time
	return func() *faults.Scenario {
		if end.IsZero() {
			end = time.Now().Add(*soakTime)
		} else if time.Now().After(end) {
			return nil
		}
		round := drawRound(steps.Seed, len(steps.Rounds)+1)
		steps.Rounds = append(steps.Rounds, round)
		text, err := json.MarshalIndent(steps, "", "  ")
		must(t, err)
		must(t, os.WriteFile(path, text, 0o644))
		return &round
	}
}

// replayedRounds fills steps from a file, and returns the source of its rounds.
func replayedRounds(t *testing.T, steps *soakSteps) func() *faults.Scenario {
	text, err := os.ReadFile(*soakReplay)
	must(t, err)
	must(t, json.Unmarshal(text, steps))
	if len(steps.Rounds) == 0 {
		t.Fatalf("%s has no rounds: give the steps.json of a soak", *soakReplay)
	}
	played := 0
	return func() *faults.Scenario {
		if played == len(steps.Rounds) {
			return nil
		}
		played++
		return &steps.Rounds[played-1]
	}
}

// TestShortSoak plays the first rounds of one seed, among them a rebuild and the partition of the primary.
func TestShortSoak(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	const seed, rounds = 1799435416, 4
	played := 0
	faults.RunSoak(t, readmeCluster(t), faults.VRRP, func() *faults.Scenario {
		if played++; played > rounds {
			return nil
		}
		return new(drawRound(seed, played))
	})
}

func TestSoak(t *testing.T) {
	tier.Release(t)
	steps := &soakSteps{Seed: *soakSeed, Detection: *soakDetection}
	if steps.Seed == 0 {
		steps.Seed = uint64(time.Now().Unix())
	}
	source := soakRounds
	if *soakReplay != "" {
		source = replayedRounds
	}
	next := source(t, steps)
	if steps.Detection != "normal" && steps.Detection != "patient" {
		t.Fatalf("the detection is %q: want normal or patient", steps.Detection)
	}
	service := readmeCluster(t)
	service.Preset = steps.Detection
	faults.RunSoak(t, service, faults.VRRP, next)
}

func TestSeedDeterminesTheRounds(t *testing.T) {
	drawn := map[string]bool{}
	for number := range 300 {
		round := drawRound(7, number)
		if !reflect.DeepEqual(round, drawRound(7, number)) {
			t.Fatalf("round %d differs for the same seed", number)
		}
		_, names, _ := strings.Cut(round.Name, "-")
		for name := range strings.SplitSeq(names, ",") {
			drawn[name] = true
		}
	}
	if want := len(disturbances(rand.New(rand.NewPCG(0, 0)))); len(drawn) != want {
		t.Errorf("300 rounds have %d of the %d disturbances", len(drawn), want)
	}
	if reflect.DeepEqual(drawRound(7, 1), drawRound(8, 1)) {
		t.Error("two seeds give the same round")
	}
}
