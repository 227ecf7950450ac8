package acceptance

import (
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"testing"
	"time"

	"linuxha/internal/testbed/lab/labtest"
)

func TestMain(m *testing.M) {
	if addresses := os.Getenv(clientVariable); addresses != "" {
		runClient(addresses)
		return
	}
	os.Exit(labtest.Run(m))
}

func TestParsePage(t *testing.T) {
	got, err := parsePage("text\n```sh\n# on host1, host2 and client\ntrue\n```\n\n    false\n```hcl\n# a.hcl on host1\nx\n```\n")
	want := []step{{3, []string{"host1", "host2", "client"}, "", "true\n"}, {9, []string{"host1"}, "a.hcl", "x\n"}}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, %v; want %v", got, err, want)
	}
	for _, page := range []string{"```sh\ntrue\n```\n", "```\n```", "```sh\n# on host1\n", "```"} {
		if _, err := parsePage(page); err == nil {
			t.Errorf("%q is accepted", page)
		}
	}
}

// The pages that only 'make acceptance' follows are at least read by every run.
func TestRecipesCanBeRead(t *testing.T) {
	pages, err := filepath.Glob("../../../docs/recipes/*.md")
	if err != nil || len(pages) == 0 {
		t.Fatalf("found no recipes: %v", err)
	}
	for _, page := range pages {
		text, err := os.ReadFile(page)
		if err == nil {
			_, err = parsePage(string(text))
		}
		if err != nil {
			t.Errorf("%s: %v", page, err)
		}
	}
}

func seconds(begin, end int64) span { return span{time.Unix(begin, 0), time.Unix(end, 0)} }

func TestLostWritesAndOutage(t *testing.T) {
	w := writes{list: []write{{seconds(0, 1), 1, true}, {seconds(19, 20), 2, true}, {seconds(24, 25), 3, false}, {seconds(25, 26), 12, true}}}
	if lost := missing(w.confirmed(), "1\n12\n13\n"); !slices.Equal(lost, []int{2}) {
		t.Errorf("lost: %v, want 2", lost)
	}
	if gap := w.longestGap(time.Unix(21, 0)); gap != seconds(20, 25) {
		t.Errorf("outage: %v, want from 20 to 25", gap)
	}
}

func TestShareOfAgents(t *testing.T) {
	operations := []span{seconds(19, 30), seconds(0, 5), seconds(8, 12), seconds(14, 17), seconds(15, 16)}
	if got := covered(seconds(10, 20), operations); got != 6*time.Second {
		t.Errorf("got %v, want 6s", got)
	}
}
