package cluster

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"linuxha/internal/cluster/settings"
)

// Alert says which recipients are notified of what, and by which agent.
type Alert struct {
	ID         string      `json:"id"`
	Path       string      `json:"path"`             // of a script, or the name of a built-in agent
	Select     []string    `json:"select,omitempty"` // of AlertTopics; empty: see Topics
	Attributes []string    `json:"attributes,omitempty"`
	Meta       []AttrSet   `json:"meta,omitempty"`
	Params     []AttrSet   `json:"params,omitempty"`
	Recipients []Recipient `json:"recipients,omitempty"`
}

// Recipient is one address that an alert's agent is called for.
type Recipient struct {
	ID     string    `json:"id"`
	Value  string    `json:"value"`
	Meta   []AttrSet `json:"meta,omitempty"`
	Params []AttrSet `json:"params,omitempty"`
}

// The built-in alert agents.
const (
	AlertMail    = "ha:mail"
	AlertWebhook = "ha:webhook"
	Alertmanager = "ha:alertmanager"

	AlertSlack     = "ha:slack"
	AlertTeams     = "ha:teams"
	AlertDiscord   = "ha:discord"
	AlertPagerDuty = "ha:pagerduty"
)

// usesAlertServices tells whether an alert has an agent that older nodes would run as a script.
func (c *Config) usesAlertServices() bool {
	return slices.ContainsFunc(c.Alerts, func(a Alert) bool {
		return slices.Contains([]string{AlertSlack, AlertTeams, AlertDiscord, AlertPagerDuty}, a.Path)
	})
}

// TopicServices selects one message for each change of a service's state or node.
const TopicServices = "services"

// AlertTopics are what an alert can select.
var AlertTopics = []string{TopicServices, "troubles", "failures", "fencing", "nodes", "resources", "attributes"}

// BuiltIn tells whether the daemon sends the messages itself.
func (a *Alert) BuiltIn() bool { return strings.HasPrefix(a.Path, "ha:") }

// Topics returns what the alert selects. By default a script gets what Pacemaker gives it,
// and a built-in agent only what is worth a person's attention.
func (a *Alert) Topics() []string {
	switch {
	case len(a.Select) > 0:
		return a.Select
	case a.BuiltIn():
		return []string{"troubles", "failures", "fencing"}
	}
	return []string{"nodes", "fencing", "resources"}
}

// Selects tells whether the alert's recipients are to get n.
func (a *Alert) Selects(n *Notice) bool {
	has := func(topic string) bool { return slices.Contains(a.Topics(), topic) }
	switch n.Kind {
	case NoticeTrouble, NoticeResolved:
		return has("troubles")
	case NoticeService:
		return has(TopicServices)
	case NoticeFencing:
		return has("fencing")
	case NoticeNode:
		return has("nodes")
	case NoticeResource:
		return has("resources") || has("failures") && n.Severity != "info"
	case NoticeAttribute:
		return has("attributes") && (len(a.Attributes) == 0 || slices.Contains(a.Attributes, n.Details["attribute_name"]))
	}
	return false
}

// Shown returns a recipient as it may be shown. The URL of a webhook is often its only
// key, so nothing but its host is.
func (a *Alert) Shown(recipient string) string {
	if !strings.Contains(recipient, "://") {
		return recipient
	}
	u, err := url.Parse(recipient)
	if err != nil {
		return HiddenValue
	}
	pathMayBeKey := len(u.Path) > 1 && a.Path != Alertmanager
	if u.User == nil && u.RawQuery == "" && !pathMayBeKey {
		return recipient
	}
	return u.Scheme + "://" + u.Host + "/" + HiddenValue
}

func (a Alert) withoutSecrets() Alert {
	a.Params, a.Recipients = hideInSets(a.Params, nil), slices.Clone(a.Recipients)
	for i := range a.Recipients {
		r := &a.Recipients[i]
		r.Value, r.Params = a.Shown(r.Value), hideInSets(r.Params, nil)
	}
	return a
}

// Destination is one recipient of one alert, or an alert that has none.
type Destination struct {
	// ID goes by the recipient's name or position and not by its address, so that the
	// messages that wait for a misspelt address reach the corrected one.
	ID        string
	Alert     *Alert
	Recipient Recipient
}

// Destinations returns those of all alerts.
func (c *Config) Destinations() (out []Destination) {
	for i := range c.Alerts {
		a := &c.Alerts[i]
		if len(a.Recipients) == 0 {
			out = append(out, Destination{ID: a.ID, Alert: a})
		}
		for k, r := range a.Recipients {
			out = append(out, Destination{ID: a.ID + "/" + cmp.Or(r.ID, strconv.Itoa(k+1)), Alert: a, Recipient: r})
		}
	}
	return out
}

// Alert evaluates the meta-attributes of a destination.
func (e *Evaluation) Alert(d Destination) settings.Alert {
	values := settings.Values{}
	e.eval.Merge(d.Recipient.Meta, settings.Context{}, values)
	e.eval.Merge(d.Alert.Meta, settings.Context{}, values)
	return settings.ReadAlert(values)
}

// AlertParams evaluates the parameters of a destination; read gives the value of a file().
func (e *Evaluation) AlertParams(d Destination, read func(path string) (string, error)) (values settings.Values, err error) {
	values = settings.Values{}
	for _, sets := range [][]AttrSet{slices.Clone(d.Recipient.Params), slices.Clone(d.Alert.Params)} {
		for i := range sets {
			sets[i].Pairs = slices.Clone(sets[i].Pairs)
			for k, p := range sets[i].Pairs {
				if p.File == "" {
					continue
				}
				if sets[i].Pairs[k].Value, err = read(p.File); err != nil {
					return nil, fmt.Errorf("parameter %s: %w", p.Name, err)
				}
			}
		}
		e.eval.Merge(sets, settings.Context{}, values)
	}
	return values, nil
}
