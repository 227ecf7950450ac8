package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestContainerParameters(t *testing.T) {
	const image = `image = "localhost/shop:1", `
	for params, want := range map[string]string{
		`image = "r.example:5000/team/shop"`: "",
		image + `options = "--read-only --cap-add NET_ADMIN -e A=b --oom-score-adj -5 --net bridge -p 80:80", volumes = "/a:/b:ro data:/c"`: "",
		image + `registry_user = "u", registry_password = file("/p")`:                                                                       "",
		`command = "true"`:                       "parameter image is missing",
		`image = "nginx:1"`:                      "names no registry",
		`image = "library/nginx"`:                "names no registry",
		`image = "r.example/Shop:1"`:             "lower case",
		`image = "r.example/shop@sha256:12"`:     "is not of the form",
		`image = file("/etc/image")`:             "one plain value",
		image + `options = "-d"`:                 "-d is not allowed",
		image + `options = "--detach=true"`:      "--detach is not allowed",
		image + `options = "--init -qd"`:         "not a single option",
		image + `options = "--restart always"`:   "only the cluster may restart",
		image + `options = "--cgroup-parent=/x"`: "resource's cgroup",
		image + `options = "--cgroups=split"`:    "resource's cgroup",
		image + `options = "--memory-swap=1g"`:   "resource limits",
		image + `options = "--creds=u:p"`:        "auth_file",
		image + `options = "--read-only other"`:  "not a single option",
		image + `options = "--cap-add"`:          "has no value",
		image + `options = "--new --detach"`:     "has no value",
		image + `options = "-p 80:80"`:           "no effect on the host's network",
		image + `volumes = "/data"`:              "is not of the form",
		image + `volumes = "./a:/b"`:             "not an absolute path",
		image + `environment = "A=b c"`:          "NAME=value",
		image + `environment = "'A=b\nC=d'"`:     "line break",
		image + `command = "sh -c 'true"`:        "command: ",
		image + `auth_file = "auth.json"`:        "not an absolute path",
		image + `registry_user = "u"`:            "set together",
		image + `registry_password = "hunter2"`:  "must not be written",
	} {
		_, err := Parse(Source{Text: []byte("cluster \"c\" {}\nresource \"shop\" {\n agent = \"ha:container\"\n params = { " + params + " }\n}\n")})
		if said := fmt.Sprint(err); (err == nil) != (want == "") || !strings.Contains(said, want) || strings.Contains(said, "hunter2") {
			t.Errorf("%s: got %v, want %q", params, err, want)
		}
	}
}

func TestContainersHaveNoTemplate(t *testing.T) {
	_, err := Parse(Source{Text: []byte(`cluster "c" {}
template "base" {
  agent  = "ha:container"
  params = { image = "localhost/shop:1" }
}
resource "shop" { template = "base" }`)})
	if !strings.Contains(fmt.Sprint(err), "cannot be used with a template") {
		t.Errorf("got %v", err)
	}
}

func TestATimeoutKeepsTheMonitorOfAContainer(t *testing.T) {
	cfg, err := Parse(Source{Text: []byte(`cluster "c" {}
resource "shop" {
  agent  = "ha:container"
  params = { image = "localhost/shop:1" }
  op "stop" { timeout = "2m" }
}`)})
	if err != nil || CheckMonitors(cfg) != nil {
		t.Errorf("got %+v, %v", cfg, err)
	}
}

func TestStopTimeoutBeyondThatOfTheStop(t *testing.T) {
	for limit, warns := range map[string]bool{"60s": true, "120s": false} {
		doc, err := Read(Source{Text: []byte(`resource "shop" {
  agent  = "ha:container"
  params = { image = "localhost/shop:1", stop_timeout = "90s" }
  op "stop" { timeout = "` + limit + `" }
}`)})
		if err != nil {
			t.Fatal(err)
		}
		if got := CheckStopTimeouts(doc.Config); (len(got) == 1 && got[0].Remark) != warns {
			t.Errorf("with %s: %+v", limit, got)
		}
	}
}
