package incidents

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/host/cadence"
	"linuxha/internal/testbed/lab"
)

// alert is the body of a webhook.
type alert struct {
	Kind, Object, State, Text, Hint string
	On                              []string
}

// play compares each incident with its file. testdata/README.md describes the format.
func (c *cluster) play(incidents ...incident) {
	parent := c.t
	for service, count := range c.unplannedOutages() {
		if count > 0 {
			parent.Errorf("the set-up counts as an outage:\n%s", c.shell("host1", "ha availability "+service))
		}
	}
	for _, x := range incidents {
		passed := parent.Run(x.name, func(t *testing.T) {
			c.t = t
			text, err := os.ReadFile(filepath.Join("testdata", x.name+".txt"))
			c.must(err)
			during, after, _ := strings.Cut(string(text), "\n# After the repair\n")
			victim := c.gatherServices()
			before := c.unplannedOutages()
			x.cause(c, victim)
			c.expect(during, victim)
			if x.repair != nil {
				x.repair(c, victim)
				c.expect(after, victim)
			}
			for service, count := range c.unplannedOutages() {
				if count > before[service]+1 {
					t.Errorf("one interruption counts as several outages:\n%s", c.shell(victim, "ha availability "+service))
				}
			}
		})
		if c.t = parent; !passed {
			return // the cluster is in an unknown state
		}
	}
}

// expect waits until the headline and the new alerts are those of a part of a file.
func (c *cluster) expect(part, victim string) {
	c.t.Helper()
	observer := c.othersThan(victim)[len(c.lab.Nodes())-2] // no incident crashes the last one
	want := pattern(part)
	var got string
	var alerts []alert
	for deadline := time.Now().Add(patience); time.Now().Before(deadline) && cadence.Sleep(c.t.Context(), time.Second); {
		status, err := c.lab.StatusOn(c.t.Context(), observer)
		if err != nil {
			continue
		}
		alerts = c.unreadAlerts()
		if got = anonymous(transcript(status.Headline, alerts), victim); want.MatchString(got) {
			break
		}
	}
	c.read += len(alerts)
	c.checkFirstScreen(observer)
	for _, a := range alerts {
		c.t.Log(a.Kind, a.Text, "->", a.Hint)
	}
	if !want.MatchString(got) {
		c.t.Errorf("got:\n%s\nwant:\n%s", got, part)
	}
}

func (c *cluster) checkFirstScreen(host string) {
	c.t.Helper()
	screen := c.shell(host, "ha status")
	c.t.Log("\n" + screen)
	if word := regexp.MustCompile(`(?i)clone|unclean|revoked|sealed`).FindString(screen); word != "" {
		c.t.Errorf("'ha status' has the word %q", word)
	}
}

func (c *cluster) unplannedOutages() map[string]int {
	var uptime struct {
		Named struct{ Services []client.Availability }
	}
	c.must(json.Unmarshal([]byte(c.shell("host1", "ha availability --json")), &uptime))
	counts := map[string]int{}
	for _, a := range uptime.Named.Services {
		counts[a.Service] = a.Unplanned.Count
	}
	return counts
}

func (c *cluster) unreadAlerts() (alerts []alert) {
	pages, err := os.ReadFile(c.lab.HostDir(lab.Client, "tmp", "pages"))
	c.must(err)
	for line := range bytes.Lines(pages) {
		var a alert
		if json.Unmarshal(line, &a) == nil { // the last line may be incomplete
			alerts = append(alerts, a)
		}
	}
	return alerts[c.read:]
}

// transcript has the messages of each service together, because the order of two services varies.
func transcript(headline string, alerts []alert) string {
	alerts = slices.DeleteFunc(slices.Clone(alerts), func(a alert) bool { return a.Kind != "service" })
	slices.SortStableFunc(alerts, func(a, b alert) int { return strings.Compare(a.Object, b.Object) })
	text := "headline: " + headline + "\n"
	for _, a := range alerts {
		_, message, _ := strings.Cut(a.Text, "] ") // the lab's name comes first
		if a.Hint != "" {
			message += " -> " + a.Hint
		}
		text += "alert: " + message + "\n"
	}
	return text
}

// anonymous calls the victim alpha, and every other host beta.
func anonymous(text, victim string) string {
	return regexp.MustCompile(`host\d`).ReplaceAllString(strings.ReplaceAll(text, victim, "alpha"), "beta")
}

// pattern translates a part of a file.
func pattern(part string) *regexp.Regexp {
	expression := ""
	for line := range strings.Lines(part) {
		line, isOptional := strings.CutPrefix(strings.TrimSpace(line), "maybe ")
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		expression += "(" + strings.ReplaceAll(regexp.QuoteMeta(line), `\*`, ".*") + "\n)"
		if isOptional {
			expression += "?"
		}
	}
	return regexp.MustCompile("^" + expression + "$")
}
