package cli

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/view/health"
	"linuxha/internal/view/status"
)

const twoSites = `
resource "front" {
  agent  = "ha:ip"
  params = { address = "10.9.0.9/24", serves = "pool" }
}
resource "nginx" {
  agent = "ocf:test:web"
  check { http = "http://127.0.0.1/shop" }
  check { http = "http://127.0.0.1/blog" }
}
clone "pool" { resource = "nginx" }`

// failBlog adds a server with two sites, of which one fails on some nodes.
func (w *world) failBlog(load bool, nodes ...string) {
	w.add(twoSites)
	c := w.state.Config.FindResource("nginx").Checks[1]
	result := cluster.CheckResult{Key: cluster.CheckKey(c), Name: cluster.CheckName(c), State: cluster.CheckFailed, Reason: "503", Load: load}
	reports := map[string]cluster.CheckReport{"nginx": {Results: []cluster.CheckResult{result}, Serves: true}}
	for _, node := range nodes {
		for _, c := range cluster.SetCheckReports(w.state, w.state.Member(node), reports) {
			w.apply(c)
		}
	}
}

func TestStatusNamesSites(t *testing.T) {
	for want, cause := range map[string]func(*world){
		`\npool .*\n  nginx .*\n  front +started +\w+ +ha:ip 10.9.0.9\npower .*\n$`:                       func(w *world) { w.add(twoSites) },
		`^[^!]*pool serves only some sites[^!]*! /blog fails on all nodes: 503[^!]*\npool +at risk[^!]*$`: func(w *world) { w.failBlog(false, "alpha", "beta", "gamma") },
		`! /blog fails on beta: 503\n  it works on alpha and gamma`:                                       func(w *world) { w.failBlog(false, "beta") },
		`^[^!]*! /blog is overloaded on beta[^!]*beta \(overloaded\)\n$`:                                  func(w *world) { w.failBlog(true, "beta") },
		`\n/shop +nginx +alpha \(paused\) beta \(paused\)`: func(w *world) {
			w.failBlog(false, "beta")
			w.text = strings.Replace(w.text, `resource "nginx" {`, "resource \"nginx\" {\nmeta = { maintenance = true }", 1)
			w.configure("")
		},
		// As during an upgrade, when a node reports no details.
		`(?s)! nginx on beta is unhealthy.*\n/shop +nginx +alpha gamma +beta \(unknown\)`: func(w *world) {
			w.add(twoSites)
			w.attribute("beta", "#check-nginx", "failed 503")
		},
	} {
		w := (&situation{cause: cause}).build(t)
		var out strings.Builder
		printStatus(&out, style{}, health.Of(status.Of(w.state, &w.local, time.Now()), nil).Status())
		if !regexp.MustCompile(want).MatchString(out.String()) {
			t.Errorf("want %s in\n%s", want, &out)
		}
	}
}
