package crm

import (
	"fmt"
	"slices"

	"linuxha/internal/cluster/settings"
	"linuxha/internal/compat/cib"
)

// checkNewValues refuses a change that gives an option a value which the cluster would ignore.
// Values that were invalid before must not block the changes of agents.
func checkNewValues(s *source) error {
	invalid := invalidValues(s.cib)
	if len(invalid) == 0 {
		return nil
	}
	before, err := cib.ParseTree(s.text)
	if err != nil {
		return err
	}
	known := invalidValues(before)
	for _, text := range invalid {
		if !slices.Contains(known, text) {
			return fail(exitData, "nothing was changed: %s", text)
		}
	}
	return nil
}

// invalidValues describes each cluster option and meta-attribute whose value is not valid.
func invalidValues(doc *cib.Tree) (invalid []string) {
	for p := range doc.All() {
		if p.Name != "nvpair" {
			continue
		}
		table, owner := optionsOf(p.Parent)
		value := p.Get("value")
		if table == nil || value == "" || value == "#default" {
			continue
		}
		o := table.Find(p.Get("name"))
		if o == nil || o.Instead != "" {
			continue
		}
		if err := checkValue(o, value); err != nil {
			invalid = append(invalid, fmt.Sprintf("%s of %s: %v", o.Name, owner, err))
		}
	}
	return invalid
}

// checkValue checks a boolean or a keyword, in the spellings that take effect. Numbers and durations
// pass, because the scheduler gives almost any text the meaning that it has in Pacemaker.
func checkValue(o *settings.Option, value string) error {
	if o.Choices == nil && o.Kind != settings.Boolean {
		return nil
	}
	if o.Name == settings.TargetRole.Name {
		if value = settings.ModernRole(value); value == "default" {
			return nil
		}
	}
	spelling, err := o.Canonical(value)
	anyCase := o.Kind == settings.Boolean || o.Name == settings.NoQuorum.Name
	if err == nil && !anyCase && spelling != value {
		return fmt.Errorf("%q must be written %q", value, spelling)
	}
	return err
}

// optionsOf returns the options that an attribute set may hold, and a name for its owner. The table
// is nil for a set of free-form values.
func optionsOf(set *cib.Tree) (table *settings.Table, owner string) {
	switch {
	case set.Name == "cluster_property_set":
		return settings.ClusterOptions, "the cluster"
	case set.Name != "meta_attributes":
		return nil, ""
	case set.Parent.Name == "rsc_defaults":
		return settings.MetaAttributes, "the resource defaults"
	case isResource(set.Parent):
		return settings.MetaAttributes, set.Parent.Get("id")
	}
	return nil, ""
}
