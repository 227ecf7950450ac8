package cluster

import (
	"slices"
	"strings"

	"linuxha/internal/cluster/tiebreaker"
)

// HiddenValue is shown in place of a secret.
const HiddenValue = "********"

// SecretName tells by a parameter's name whether its value is a secret, such as a
// password: it is never shown.
func SecretName(name string) bool {
	name = strings.ToLower(name)
	for _, where := range []string{"file", "path", "script"} { // it says only where the secret is
		if strings.HasSuffix(name, where) {
			return false
		}
	}
	words := strings.FieldsFunc(name, func(r rune) bool { return r == '_' || r == '-' || r == '.' })
	if slices.Contains(words, "pass") || slices.Contains(words, "pwd") {
		return true
	}
	for _, part := range []string{"passw", "passphrase", "secret", "token", "credential", "key"} {
		if strings.Contains(name, part) {
			return true
		}
	}
	return false
}

// MayBeSecret is the wider rule for readers who are no admins. Passwords also stand inside
// command lines, options and URLs, so they see plain words only.
func MayBeSecret(p NVPair) bool {
	if p.Name == AvoidAttribute || p.Name == ImageParam && imagePattern.MatchString(p.Value) {
		return false
	}
	mayNameCommand := p.Name == ClaimParam || p.Name == "verify" // Such a command calls a provider.
	if mayNameCommand && p.Value != "true" && p.Value != "false" {
		return true
	}
	named := func(part string) bool { return strings.Contains(strings.ToLower(p.Name), part) }
	if SecretName(p.Name) || slices.ContainsFunc([]string{"pass", "pw", "psk", "auth", "community", "cookie", "digest"}, named) {
		return true
	}
	return strings.ContainsAny(p.Value, " \t\n=@?\"") || strings.Contains(p.Value, "://") || strings.HasPrefix(p.Value, "-p")
}

// HideSecrets returns parameters without their secrets; where before has another value,
// it says that there is a new one.
func HideSecrets(params, before []NVPair) []NVPair {
	var out []NVPair // a copy as soon as there is something to hide
	for i, p := range params {
		if p.Value == "" || !SecretName(p.Name) {
			continue
		}
		if out == nil {
			out = slices.Clone(params)
		}
		out[i].Value = HiddenValue
		if slices.ContainsFunc(before, func(b NVPair) bool { return b.Name == p.Name && b.Value != p.Value }) {
			out[i].Value += " (new)"
		}
	}
	if out == nil {
		return params
	}
	return out
}

// WithoutSecrets returns c as it may be shown. Where the configuration before it, which
// may be nil, has another secret, it says that there is a new one.
func (c *Config) WithoutSecrets(before *Config) *Config {
	if before == nil {
		before = &Config{}
	}
	out := *c
	out.index = nil
	out.Resources = hideInResources(c.Resources, before)
	out.Templates = hideInResources(c.Templates, before)
	out.Tiebreaker = hideInStore(c.Tiebreaker, before.Tiebreaker)
	out.Alerts = slices.Clone(c.Alerts)
	for i := range out.Alerts {
		out.Alerts[i] = out.Alerts[i].withoutSecrets()
	}
	return &out
}

func hideInStore(store, before *tiebreaker.Store) *tiebreaker.Store {
	secret, _ := store.Secret()
	if secret == "" {
		return store
	}
	if old, _ := before.Secret(); old != "" && old != secret {
		return store.WithSecret(HiddenValue + " (new)")
	}
	return store.WithSecret(HiddenValue)
}

func hideInResources(resources []Resource, before *Config) []Resource {
	out := slices.Clone(resources)
	for i := range out {
		r := &out[i]
		old := before.FindResource(r.ID)
		if at := slices.IndexFunc(before.Templates, func(t Resource) bool { return t.ID == r.ID }); old == nil && at >= 0 {
			old = &before.Templates[at]
		}
		if old == nil {
			old = &Resource{}
		}
		r.Params = hideInSets(r.Params, old.Params)
		r.Operations = slices.Clone(r.Operations)
		for j := range r.Operations {
			r.Operations[j].Params = hideInSets(r.Operations[j].Params, nil)
		}
		r.Children = hideInResources(r.Children, before)
	}
	return out
}

func hideInSets(sets, before []AttrSet) []AttrSet {
	var known []NVPair
	for i := range before {
		known = append(known, before[i].Pairs...)
	}
	out := slices.Clone(sets)
	for i := range out {
		out[i].Pairs = HideSecrets(out[i].Pairs, known)
	}
	return out
}

// WithoutSecrets returns p as it may be shown.
func (p *Plan) WithoutSecrets() *Plan {
	out := *p
	out.Actions = slices.Clone(p.Actions)
	for i := range out.Actions {
		out.Actions[i].Params = HideSecrets(out.Actions[i].Params, nil)
	}
	return &out
}
