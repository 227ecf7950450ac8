package config

import (
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/hashicorp/hcl/v2"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

func (r *reader) alert(b *hcl.Block) {
	c := r.open("alert "+b.Labels[0], b.DefRange, b.Body, []string{"agent", "path", "recipients", "select", "attributes", "params", "meta"},
		hcl.BlockHeaderSchema{Type: "recipient", LabelNames: []string{"id"}}, setBlock("params_set"), setBlock("meta_set"))
	a := cluster.Alert{ID: b.Labels[0], Path: c.text("agent") + c.text("path"), Select: c.list("select"), Attributes: c.list("attributes")}
	if c.has("agent") == c.has("path") || a.Path == "" || c.has("agent") && !a.BuiltIn() {
		r.errorf(b.DefRange, "write the path of a script, or as agent one of "+alertAgents(), "%s needs either a built-in agent or a path", c.at)
	}
	for _, s := range a.Select {
		if !slices.Contains(cluster.AlertTopics, s) {
			r.errorf(b.DefRange, "select among "+strings.Join(cluster.AlertTopics, ", "), "%s: %q cannot be selected", c.at, s)
		}
	}
	a.Params = c.attrSets("params", "params_set", (*body).param)
	a.Meta = c.attrSets("meta", "meta_set", (*body).alertMeta)
	for _, v := range c.list("recipients") {
		a.Recipients = append(a.Recipients, cluster.Recipient{Value: v})
	}
	for _, block := range c.content.Blocks {
		if block.Type != "recipient" {
			continue
		}
		k := r.open("", block.DefRange, block.Body, []string{"value", "params", "meta"}, setBlock("params_set"), setBlock("meta_set"))
		k.at = c.at + " recipient " + block.Labels[0]
		a.Recipients = append(a.Recipients, cluster.Recipient{
			ID: block.Labels[0], Value: k.require("value"),
			Params: k.attrSets("params", "params_set", (*body).param), Meta: k.attrSets("meta", "meta_set", (*body).alertMeta),
		})
	}
	r.cfg.Alerts = append(r.cfg.Alerts, a)
}

func (b *body) alertMeta(e entry) (cluster.NVPair, bool) {
	return b.known(e, settings.AlertOptions)
}

// alertParams has the parameters of each built-in agent.
var alertParams = map[string][]string{
	cluster.AlertMail:      {"server", "from", "ehlo", "tls", "user", "password", "ca_file"},
	cluster.AlertWebhook:   {"token", "user", "password", "ca_file"},
	cluster.Alertmanager:   {"token", "user", "password", "ca_file"},
	cluster.AlertSlack:     {"ca_file"},
	cluster.AlertTeams:     {"ca_file"},
	cluster.AlertDiscord:   {"ca_file"},
	cluster.AlertPagerDuty: {"routing_key", "ca_file"},
}

func alertAgents() string { return strings.Join(slices.Sorted(maps.Keys(alertParams)), ", ") }

// alerts checks what built-in agents are given. What a script takes is its own affair.
func (v *validator) alerts() {
	seen := map[string]bool{}
	for _, d := range v.cfg.Destinations() {
		if seen[d.ID] {
			v.add("alert "+d.Alert.ID, "", "give one of them another name", "there are two alerts or recipients called %s", d.ID)
		}
		seen[d.ID] = true
	}
	for _, a := range v.cfg.Alerts {
		at, known := "alert "+a.ID, alertParams[a.Path]
		switch {
		case !a.BuiltIn():
			continue
		case known == nil:
			v.add(at, "agent", "there are "+alertAgents(), "there is no alert agent %q", a.Path)
			continue
		case len(a.Recipients) == 0:
			v.add(at, "", "list mail addresses or URLs in recipients", "it has no recipient")
		}
		v.alertParams(at, a.Params, known)
		for _, r := range a.Recipients {
			v.alertParams(at, r.Params, known)
			switch {
			case strings.Contains(r.Value, cluster.HiddenValue):
				v.add(at, "recipients", "write it in full: 'ha config show > FILE' does", "a part of %q is hidden", a.Shown(r.Value))
			case a.Path == cluster.AlertMail && !isMailAddress(r.Value):
				v.add(at, "recipients", "write NAME@DOMAIN", "%q is not a mail address", a.Shown(r.Value))
			case a.Path != cluster.AlertMail && !isWebAddress(r.Value):
				v.add(at, "recipients", "write https://HOST/PATH or http://HOST:PORT", "%q is not a URL", a.Shown(r.Value))
			case a.Path == cluster.AlertPagerDuty && !slices.ContainsFunc(slices.Concat(a.Params, r.Params), hasRoutingKey):
				v.add(at, "params", `write params = { routing_key = file("PATH") }, with the integration key of the service`, "routing_key is missing")
			}
		}
	}
}

func (v *validator) alertParams(at string, sets []cluster.AttrSet, known []string) {
	for _, set := range sets {
		for _, p := range set.Pairs {
			switch {
			case p.Ref != "":
			case !slices.Contains(known, p.Name):
				v.add(at, "params", "there are "+strings.Join(known, ", "), "its agent has no parameter %q", p.Name)
			case p.File != "":
			case p.Name == "tls" && !slices.Contains([]string{"starttls", "implicit", "none"}, p.Value):
				v.add(at, "params", "write starttls, implicit or none", "tls cannot be %q", p.Value)
			case p.Name == "from" && !isMailAddress(p.Value):
				v.add(at, "params", "write NAME@DOMAIN", "from: %q is not a mail address", p.Value)
			case p.Name == "server" && (strings.ContainsAny(p.Value, "/@?#") || !isWebAddress("http://"+p.Value)):
				v.add(at, "params", "write HOST or HOST:PORT", "server is not an address")
			}
		}
	}
}

func hasRoutingKey(set cluster.AttrSet) bool {
	return slices.ContainsFunc(set.Pairs, func(p cluster.NVPair) bool { return p.Name == "routing_key" && p.Value+p.File+p.Ref != "" })
}

func isMailAddress(text string) bool {
	name, domain, _ := strings.Cut(text, "@")
	return name != "" && domain != "" && !strings.ContainsAny(name+domain, "@<>,; \t\r\n")
}

func isWebAddress(text string) bool {
	u, err := url.Parse(text)
	if err == nil && u.Port() != "" {
		_, err = strconv.ParseUint(u.Port(), 10, 16)
	}
	return err == nil && u.Hostname() != "" && (u.Scheme == "http" || u.Scheme == "https")
}
