// Package redact decides what readers other than admins may see: viewers, operators, and the
// recipients of a support report. It hides the fields that hold secrets, and the same secrets
// where a message quotes them.
package redact

import (
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/tiebreaker"
)

// Metadata returns what an agent declares about itself, or nil if that is not known.
type Metadata func(cluster.Agent) *cluster.AgentMetadata

// A Filter hides the secrets of one cluster.
type Filter struct {
	metadata Metadata
	quoted   *strings.Replacer
}

// New returns a filter that also hides the secrets of the sources in messages. A source is a
// configuration, a state, a part of one, or a *Past.
func New(metadata Metadata, sources ...any) *Filter {
	var values, public []string
	for _, source := range sources {
		if past, is := source.(*Past); is {
			values = append(values, past.secrets(metadata)...)
			continue
		}
		walk(reflect.ValueOf(source), func(part any) {
			switch x := part.(type) {
			case *cluster.Resource:
				public = append(public, x.ID, x.Agent.String())
			case *cluster.Member:
				public = append(public, x.Name)
			case *cluster.NVPair:
				if cluster.IsReport(x.Name) { // It has the words of a message, which must stay readable.
					return
				}
			}
			secretsIn(part, metadata, func(value *string) { values = append(values, *value) })
		})
	}
	return &Filter{metadata, replacerOf(values, strings.Join(public, "\n"))}
}

// Copy returns a deep copy of v without secrets, and without the digests against which guesses
// could be tried. It is fit for display only.
func Copy[T any](f *Filter, v T) T {
	return Clone(v, func(part any) {
		// Identifiers and enumerations are single words; they stay even if a secret is spelt the same.
		if text, is := part.(*string); is && strings.ContainsAny(*text, " \t\n=@") {
			*text = f.Text(*text)
		}
		secretsIn(part, f.metadata, hide)
		Drop(part)
	})
}

// NodeAttributes returns the configured attributes of each node as a Copy of cfg would have them,
// without copying the rest of cfg.
func NodeAttributes(f *Filter, cfg *cluster.Config) map[string][]cluster.NVPair {
	secret := sync.OnceValue(func() map[*string]bool {
		values := map[*string]bool{}
		secretsIn(cfg, f.metadata, func(value *string) { values[value] = true })
		return values
	})
	attributes := map[string][]cluster.NVPair{}
	for _, n := range cfg.Nodes {
		for _, set := range n.Attributes {
			for i, p := range set.Pairs {
				if secret()[&set.Pairs[i].Value] {
					hide(&p.Value)
				}
				attributes[n.Name] = append(attributes[n.Name], Copy(f, p))
			}
		}
	}
	return attributes
}

func hide(value *string) {
	if *value != "" {
		*value = cluster.HiddenValue
	}
}

// secretsIn calls found for each field of one struct that may hold a secret.
func secretsIn(part any, metadata Metadata, found func(value *string)) {
	switch x := part.(type) {
	case *cluster.NVPair:
		if cluster.MayBeSecret(*x) {
			found(&x.Value)
		}
	case *cluster.Config:
		secretByContext(x, metadata, found)
	case *cluster.Resource:
		if cluster.MayBeSecret(cluster.NVPair{Value: x.Validate}) {
			found(&x.Validate)
		}
	case *cluster.Check:
		for _, text := range []*string{&x.HTTP, &x.Command, &x.Contains} {
			if cluster.MayBeSecret(cluster.NVPair{Value: *text}) {
				found(text)
			}
		}
	case *tiebreaker.S3:
		found(&x.Key)
		found(&x.Secret)
	case *tiebreaker.Witness:
		found(&x.Token)
	case *cluster.Recipient:
		found(&x.Value)
	case *client.AlertRecipient:
		found(&x.Recipient)
	case *cluster.BundleSpec:
		if found(&x.RunCommand); x.Options != nil {
			found(x.Options)
		}
	case *cluster.Ticket:
		for name := range x.Attributes {
			secretEntry(x.Attributes, name, name, found)
		}
	case *cluster.Notice:
		before := x.Details["attribute_value"]
		if secretEntry(x.Details, "attribute_value", x.Details["attribute_name"], found) {
			x.Summary = strings.Replace(x.Summary, strconv.Quote(before), strconv.Quote(cluster.HiddenValue), 1)
		}
	}
}

// secretEntry is secretsIn for a map entry that holds the value of the attribute name. It
// writes only if found changes the value, which New never does, and reports whether it has.
func secretEntry(m map[string]string, key, name string, found func(*string)) (changed bool) {
	value := m[key]
	if cluster.MayBeSecret(cluster.NVPair{Name: name, Value: value}) {
		found(&value)
	}
	if changed = value != m[key]; changed {
		m[key] = value
	}
	return changed
}

// secretByContext finds the pairs that do not look secret by themselves: an agent declares
// their name private, or a secret parameter takes its value from them. A private name counts
// in the whole configuration, so that templates and shared blocks need not be resolved. Without
// its agent's metadata, every parameter of a resource counts as private.
func secretByContext(cfg *cluster.Config, metadata Metadata, found func(*string)) {
	var pairs []*cluster.NVPair
	private := map[string]bool{}
	declared := map[cluster.Agent]*cluster.AgentMetadata{}
	walk(reflect.ValueOf(cfg), func(part any) {
		switch x := part.(type) {
		case *cluster.NVPair:
			pairs = append(pairs, x)
		case *cluster.Resource:
			agent := x.Agent
			if i := slices.IndexFunc(cfg.Templates, func(t cluster.Resource) bool { return t.ID == x.Template }); i >= 0 {
				agent = cfg.Templates[i].Agent
			}
			if !declaresPrivate(agent) {
				return
			}
			if _, asked := declared[agent]; !asked {
				declared[agent] = metadata(agent)
			}
			if declared[agent] == nil {
				for _, set := range x.Params {
					for _, p := range set.Pairs {
						private[p.Name] = true
					}
				}
			}
		}
	})
	for _, m := range declared {
		for i := 0; m != nil && i < len(m.Parameters); i++ {
			private[m.Parameters[i].Name] = private[m.Parameters[i].Name] || m.Parameters[i].Private
		}
	}
	lent := map[string]bool{}
	for _, p := range pairs {
		if p.Ref != "" && (private[p.Name] || cluster.MayBeSecret(*p)) {
			lent[p.Ref] = true
		}
	}
	for _, p := range pairs {
		if private[p.Name] || lent[p.ID] {
			found(&p.Value)
		}
	}
}

// Drop empties the fields that are derived from secrets, or that grant access.
func Drop(part any) {
	switch x := part.(type) {
	case *cluster.Action:
		x.Params, x.Meta, x.OpDigest, x.RestartDigest = nil, nil, "", ""
	case *cluster.HistoryEntry:
		x.OpDigest, x.RestartDigest, x.SecureDigest = "", "", ""
	case *cluster.HeldVersion: // only its agent knows which are private
		for _, set := range x.Params {
			for i := range set.Pairs {
				if set.Pairs[i].Name != cluster.ImageParam {
					hide(&set.Pairs[i].Value)
				}
			}
		}
	case *cluster.DeviceState:
		x.Digest = ""
	case *cluster.ProjectRecord:
		x.Containers, x.Running, x.Edited = "", "", ""
	case *cluster.Removal:
		x.Definition = ""
	case *cluster.FailedDevice:
		x.Digest = ""
	case *cluster.FalseReport:
		x.Digest = ""
	case *cluster.Event:
		delete(x.Details, cluster.FalseReportDigest)
	case *cluster.State:
		x.Tokens, x.Access = nil, cluster.Access{}
	}
}
