package config

import (
	"reflect"
	"strings"
	"testing"

	"linuxha/internal/cluster"
)

func withChecks(t *testing.T, text string) *cluster.Config {
	t.Helper()
	cfg, err := Parse(Source{Name: "site.hcl", Text: []byte(text)})
	if err != nil {
		t.Fatal(err)
	}
	return cfg
}

func nginxWith(lines string) string {
	return "resource \"nginx\" {\n agent = \"systemd:nginx\"\n" + lines + "\n}\n"
}

func TestChecksArePrintedAsTheyAreRead(t *testing.T) {
	cfg := withChecks(t, nginxWith(`check { tcp = 80 }
check {
  http = "https://127.0.0.1/"
  status = 200
  contains = "$${x} \"true\""
  host = "example.org"
  ca = "/etc/ca.pem"
  interval = "1500ms"
  timeout = 2
  fall = 5
  rise = 1
  on_fail = "withdraw"
}`))
	if again := withChecks(t, string(Format(cfg))); len(cfg.Resources[0].Checks) != 2 || !reflect.DeepEqual(again.Resources, cfg.Resources) {
		t.Errorf("%+v\nbecomes\n%+v", cfg.Resources, again.Resources)
	}
}

func TestWrongChecksAndAddresses(t *testing.T) {
	address := func(params string) string {
		return nginxWith("") + "resource \"ip\" {\n agent = \"ha:ip\"\n params = { address = \"10.0.0.9\", " + params + " }\n}\n"
	}
	checksAddress := func(check string) string {
		return strings.Replace(address(`serves = "web"`), nginxWith(""), nginxWith(check), 1) + `clone "web" { resource = "nginx" }`
	}
	for text, want := range map[string]string{
		checksAddress(`check { http = "http://10.0.0.9/" }`):                    "would test only the holder of ip",
		checksAddress(`check { tcp = "10.0.0.9:80" }`):                          "would test only the holder of ip",
		nginxWith("check {}"):                                                   "site.hcl:3:1: resource nginx: a check is not valid",
		nginxWith("check {\n http = \"/\"\n fall = 0\n}"):                       `site.hcl:5:2: resource nginx: check: fall cannot be "0"`,
		nginxWith("check {\n\n http = \"healthz\"\n}"):                          "site.hcl:5:2: resource nginx: check: http is not valid",
		nginxWith(`check { htp = "/" }`):                                        `Did you mean "http"`,
		nginxWith("check {\n tcp = 80\n role = \"promoted\"\n}"):                "only the instances of a promotable clone",
		nginxWith("check { tcp = 80 }\nop \"monitor\" { enabled = false }"):     "the resource has none",
		nginxWith(strings.Repeat("check { tcp = 80 }\n", 17)):                   "the limit is 16",
		address(`serves = "ngnix"`):                                             `there is no resource, group or clone "ngnix"`,
		address(`serves = file("/x")`):                                          "cannot depend on a rule or come from a file",
		address(`gateway = "router"`):                                           `gateway cannot be "router"`,
		address(`serves = "nginx"`) + `clone "web" { resource = "nginx" }`:      `serves = "web"`,
		address(`serves = "nginx"`) + `group "g" { members = ["nginx", "ip"] }`: "the address is a part of g",
	} {
		if _, err := Parse(Source{Name: "site.hcl", Text: []byte(text)}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s\n%v\nwant %s", text, err, want)
		}
	}
}

func TestWhichChecksAreTried(t *testing.T) {
	const old, added = "check { tcp = 80 }\n", `check { http = "/" }`
	running := withChecks(t, nginxWith(old))
	if _, tried := WithNewChecks(nil, running, running, true); tried != nil {
		t.Errorf("a check in force is tried again: %+v", tried)
	}
	uses, _ := WithNewChecks(nil, withChecks(t, nginxWith(old+added)), running, true)
	if len(uses) != 1 || !uses[0].Try || !reflect.DeepEqual(uses[0].Checks, []cluster.Check{{HTTP: "/"}}) {
		t.Errorf("a new check: %+v", uses)
	}
	changed := withChecks(t, strings.Replace(nginxWith(added), "systemd:nginx", "systemd:apache2", 1))
	if uses, _ := WithNewChecks(Uses(changed), changed, running, true); len(uses) != 1 || uses[0].Try {
		t.Errorf("a check is tried on the server that is being replaced: %+v", uses)
	}
}
