package host

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"github.com/coreos/go-systemd/v22/unit"
)

const byDropIn = "with 'systemctl edit ha', and run 'systemctl restart ha'"

var (
	// dependencies are lists, of which ha may have more than Pacemaker.
	dependencies = []string{"After", "Before", "Wants", "Requires", "Requisite", "BindsTo", "PartOf", "RequiresMountsFor"}
	// unrelatedSettings concern only the daemon itself, or show in its environment.
	unrelatedSettings = []string{
		"Description", "Documentation", "Restart*", "StartLimit*", "Standard*", "Syslog*", "*Environment*",
		"ExecStart", "ExecStop*", "Kill*", "Timeout*", "*Action", "Type", "WantedBy",
	}
	// unrelatedUnits are parts of the old cluster, the new one, or the system's log and bus.
	unrelatedUnits = []string{
		pacemakerUnit, corosyncUnit, haUnit, "corosync-*.service", "pacemaker_remote.service", "crm_mon.service", "pcsd*.service", "hawk*.service",
		"sbd.service", "dlm.service", "logd.service", "*syslog*.service", "dbus*.service",
	}
)

func precedesStart(o *unit.UnitOption) bool {
	return o.Section == "Unit" || o.Name == "ExecStartPre" || o.Name == "ExecCondition"
}

// dependenciesFromOthers returns what other services declare, as by After= or WantedBy=, in the form
// of Pacemaker's own settings. It omits the services that a manager runs: moveDropIns orders those.
func dependenciesFromOthers(pacemaker *service) (settings []*unit.UnitOption) {
	for _, name := range dependencies {
		for _, other := range slices.Sorted(slices.Values(pacemaker.list(name))) {
			_, err := os.Stat(filepath.Join("/run/systemd/system", other+".d", pacemakers.file))
			if managed := err == nil; !managed && strings.HasSuffix(other, ".service") {
				settings = append(settings, unit.NewUnitOption("Unit", name, other))
			}
		}
	}
	return settings
}

// compareSettings shows no values other than units and mount points: a command may have a password.
func compareSettings(theirs, ha *service) []string {
	var lacking []string
	for _, o := range theirs.settings {
		switch {
		case matchesAny(unrelatedSettings, o.Name):
		case slices.Contains(dependencies, o.Name):
			ours := slices.Concat(ha.list(o.Name), ha.words(o.Name))
			for _, other := range wordsOf(o) {
				other = strings.Trim(other, `"'`)
				isUnitOrPath := strings.ContainsAny(other, "./") // systemd ignores other words
				if isUnitOrPath && !slices.Contains(ours, other) && !matchesAny(unrelatedUnits, other) {
					lacking = append(lacking, o.Name+"="+other)
				}
			}
		case !sameSetting(theirs, ha, o.Name):
			lacking = append(lacking, o.Name)
		}
	}
	if lacking == nil {
		return nil
	}
	slices.Sort(lacking)
	return []string{fmt.Sprintf("%s differs from %s in %s; see 'systemctl cat %[2]s', add what the services need %[4]s",
		haUnit, theirs.name, strings.Join(slices.Compact(lacking), ", "), byDropIn)}
}

func sameSetting(theirs, ha *service, name string) bool {
	_, evaluated := theirs.properties[name]
	if evaluated && !strings.HasPrefix(name, "Exec") { // the property of a command includes its last run
		same := func(property string) bool {
			return reflect.DeepEqual(theirs.properties[property], ha.properties[property])
		}
		return same(name) && same(name+"Soft") // a limit has two
	}
	// ha may have more, since it replaces two units.
	text := func(s *service) string { return " " + strings.Join(s.words(name), " ") + " " }
	return theirs.words(name) == nil || strings.Contains(text(ha), text(theirs))
}

// words returns all that the drop-ins assign to a setting. An empty assignment resets it.
func (s *service) words(name string) (words []string) {
	for _, o := range s.settings {
		if o.Name == name && o.Value == "" {
			words = nil
		} else if o.Name == name {
			words = append(words, wordsOf(o)...)
		}
	}
	return words
}

func wordsOf(o *unit.UnitOption) []string {
	return strings.Fields(strings.ReplaceAll(o.Value, "\\\n", " "))
}
