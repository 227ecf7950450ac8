package serving

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"linuxha/internal/agent/check"
	"linuxha/internal/cluster"
)

var epoch = time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)

func second(n int) time.Time { return epoch.Add(time.Duration(n) * time.Second) }

// holding is the sample of a healthy holder in a cluster with quorum.
func holding(n int, lapses ...check.Lapse) sample {
	x := withoutQuorum(n)
	x.isLogged, x.canCommit, x.lapses = true, true, lapses
	return x
}

func backup(n int, lapses ...check.Lapse) sample {
	return sample{at: second(n), elected: true, canCommit: true, lapses: lapses}
}

func withoutQuorum(n int) sample {
	return sample{at: second(n), holds: true, works: true, elected: true}
}

func TestWhatAHolderStates(t *testing.T) {
	once := check.Lapse{Passed: second(10), First: second(11), Last: second(11)}
	twice := check.Lapse{Passed: second(10), First: second(11), Last: second(12), Repeated: true}
	failed := check.Lapse{Passed: second(10), First: second(11), Last: second(13), Repeated: true, Confirmed: true}
	recovered := func(l check.Lapse) check.Lapse {
		l.Recovered = l.Last.Add(time.Second)
		return l
	}
	ended := recovered(failed)
	slowRise := ended
	slowRise.Risen = second(22)
	late := check.Lapse{Passed: second(8), First: second(12), Confirmed: true}
	for name, c := range map[string]struct {
		samples []sample
		want    string
	}{
		"nothing while idle":   {[]sample{holding(0), holding(20), holding(3600)}, ""},
		"nothing on a backup":  {[]sample{backup(0), backup(13, failed), backup(15, recovered(failed))}, ""},
		"a blip has no effect": {[]sample{holding(0), holding(12, twice), holding(14, recovered(twice))}, ""},
		"one probe at a move":  {[]sample{holding(0), holding(11, once), backup(12, once)}, ""},
		"one probe hangs until a move": {
			[]sample{holding(0), backup(15, check.Lapse{Passed: second(10), First: second(11), Last: second(14)})}, "fails 10 11 15 15",
		},
		"two probes and a move": {
			[]sample{holding(0), holding(12, twice), backup(13, twice), backup(20, failed)}, "fails 10 11 13 13",
		},
		"a failure shows just after a move": {
			[]sample{holding(0), backup(10, check.Lapse{Key: "another site", First: second(9)}), backup(13, late)},
			"fails 8 10 10 10",
		},
		"a back end is stopped just after a planned move": {[]sample{holding(0), backup(10), backup(13, late)}, ""},
		"a failure begins after a move":                   {[]sample{holding(0), backup(9), backup(13, failed)}, ""},
		"a failure and its end": {
			[]sample{holding(0), holding(13, failed), holding(14, failed), holding(15, ended), holding(99, ended)},
			"fails 10 11 - -, fails 10 11 13 14, serves 13 14 15 -",
		},
		"the address comes to a node that fails": {[]sample{backup(13, failed), holding(20, failed)}, "fails 20 20 - -"},
		"the address comes between a recovery and the rise": {
			[]sample{backup(13, failed), holding(15, failed), holding(16, ended), holding(17, ended)},
			"fails 15 15 - -, fails 15 15 15 15, serves 15 15 16 -",
		},
		"the address comes during a slow rise": {
			[]sample{backup(13, failed), holding(17, failed), holding(22, slowRise)},
			"fails 17 17 - -, fails 17 17 17 17, serves 17 17 22 -",
		},
		"the address comes just after the rise": {[]sample{backup(13, failed), holding(15, ended)}, "serves 15 15 15 -"},
		"the address comes long after the rise": {[]sample{backup(13, failed), holding(30, ended)}, ""},
		"a fault shows just after a takeover":   {[]sample{backup(0), holding(11), holding(13, failed)}, "fails 10 11 - -"},
		"a failed check is removed": {
			[]sample{holding(0), holding(13, failed), holding(20)}, "fails 10 11 - -, fails 10 11 20 20",
		},
		"a server is started by hand": {
			[]sample{backup(0), {at: second(5), holds: true, byHand: true, canCommit: true}, backup(35)}, "serves 4 5 35 -",
		},
		"a time without quorum": {
			[]sample{backup(0), withoutQuorum(5), withoutQuorum(6), withoutQuorum(15), holding(18), holding(60)},
			"serves - 5 5 -, serves - 5 15 -, serves - 5 18 -",
		},
	} {
		var got []string
		r := recorder{note: func(x cluster.Statement) {
			text := map[bool]string{true: "serves", false: "fails"}[x.Serves]
			for _, at := range []time.Time{x.Earliest, x.From, x.To, x.Latest} {
				if at.IsZero() {
					text += " -"
				} else {
					text += fmt.Sprint(" ", at.Sub(epoch).Seconds())
				}
			}
			got = append(got, text)
		}}
		for _, x := range c.samples {
			r.take(x)
		}
		if strings.Join(got, ", ") != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
