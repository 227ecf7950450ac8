package protect

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/view/coverage"
	"linuxha/internal/view/readiness"
)

// describeAdoption shows what happens to the units.
func (d *draft) describeAdoption() {
	say := d.p.say
	for _, u := range d.units {
		if d.isNew(u) && d.Disks == nil {
			say("%s runs on %s, and is not restarted there.", u.Name, readiness.List(names(u.Hosts, isActive)))
		}
		if h := u.Active()[0]; d.isNew(u) && h.Wrapper && h.Parts != nil {
			say("It has no process of its own, so the cluster watches %s.", strings.Join(h.Parts, ", "))
		}
		if nodes := u.EnabledOn(); nodes != nil {
			say("systemd will no longer start %s at boot on %s.", u.Name, readiness.List(nodes))
		}
	}
	switch {
	case d.p.Repeats:
		return
	case d.Stateless:
		say("The cluster will run the service on all nodes. Keep its configuration and content the same on them.")
	default:
		say("The cluster will run the service on one node at a time.")
	}
	if d.holder().ConfigDirectory == "" {
		say("Its configuration files are not compared or copied, even if it changes them itself; a files block does that.")
	}
}

// describeSites shows what the checks of some sites have seen, and the commands that have passed.
func (d *draft) describeSites(sites []site, commands []cluster.Check) {
	for _, s := range sites {
		seen := s.URL + " " + outcome(s)
		switch {
		case s.Status == 0 && s.Check.HTTP == "":
			seen = "accepts connections"
		case s.Check.HTTP == "":
			seen += ", a redirect; only the connection is checked"
		case coverage.Answers(s) && s.Status/100 != 2:
			seen += ", which verifies only the port"
		case s.Path == "" && doubtOf(s) != "":
			seen += " (front page only; " + doubtOf(s) + ")"
		case s.Path == "" && s.Status/100 == 2:
			seen += " (front page only)"
		}
		if tested := certificateTests[s.Check.Verify]; tested != "" && s.Status != 0 {
			seen += fmt.Sprintf("; certificate valid until %s, %s", s.Expires.UTC().Format(time.DateOnly), tested)
		}
		d.p.say("  port %-5d %s", s.Port, seen)
	}
	for _, c := range commands {
		if q, err := settings.QueryOf(c); err == nil {
			d.p.say("  port %-5d resolves %s; the other nodes will send this query too", q.Server.Port(), q.Name)
		} else {
			d.p.say("  command    %s", c.Command)
		}
	}
}

var certificateTests = map[string]string{
	settings.VerifyFull:  "trusted",
	settings.VerifyName:  "issuer not checked",
	settings.VerifyDates: "name and issuer not checked",
}

// describeEffects shows what the failure of a new unit's checks will do, and what they cost.
func (d *draft) describeEffects(u Unit, checks []cluster.Check) {
	say := d.p.say
	effect := "A failed check moves the address to a node that passes more checks."
	if !d.Stateless {
		effect = "A failed check is reported."
	} else if d.HealthPort != 0 {
		effect = "A failed check makes the node's health port return 503, if another node passes more checks."
	}
	var causes []string
	var requests time.Duration // in a day
	for _, c := range checks {
		if cause := restartCause(c); c.Restarts() && !slices.Contains(causes, cause) {
			causes = append(causes, cause)
		}
		if c.HTTP != "" {
			requests += 24 * time.Hour / c.WithDefaults().Interval
		}
	}
	if causes == nil {
		say("%s It restarts nothing.", effect)
	} else {
		say("%s %s can be restarted if %s.", effect, u.Name, strings.Join(causes, ", or if "))
	}
	if d.Stateless && slices.ContainsFunc(checks, settings.RequestsPage) && len(causes) > 1 {
		say("It is not restarted while it serves any checked page.")
	}
	if timeout := u.Active()[0].StartTimeout; !d.Stateless && !u.isWebServer() {
		say("If a restart does not pass its check, the service moves only after the start timeout of %s.", settings.DurationText(timeout))
	}
	if requests > 0 {
		say("A page passes by its status, whatever its content. To require a text, add 'contains' to its check with 'ha config edit'.")
	}
	if requests > 0 && d.Checks == nil {
		say("The checks make %d requests a day on each node that runs it, which may fill logs and create sessions.", int(requests))
		say("--check URL selects a cheaper page. Exempt the loopback address from any rate limit.")
	}
}

func restartCause(c cluster.Check) string {
	switch {
	case c.Command != "":
		return "a command fails"
	case c.DNS != "":
		return "a DNS query fails"
	case c.TCP != "":
		return "port " + c.TCP + " closes"
	case settings.RequestsPage(c):
		return "a page fails"
	}
	return "it stops answering requests"
}

// describeTakeover shows how clients find the service, and how that changes hands.
func (d *draft) describeTakeover() {
	say := d.p.say
	switch front := d.describeFront(d.holder()); {
	case d.p.Takeover == "":
		say("%s", front)
	case d.FirstAddress != "":
		say("%s It stays on the same node as %s.", front, d.FirstAddress)
	case d.p.Takeover == VRRP && d.Claim != "":
		say("%s\nThe nodes elect the holder by VRRP, which needs no fence device.", front)
		say("Firewalls and security groups must pass IP protocol 112 between them, or they take the address from each other.")
	case d.p.Takeover == VRRP:
		say("%s The nodes elect its holder by VRRP, which needs no fence device.", front)
		say("Firewalls must pass IP protocol 112 on that network: nodes that cannot reach each other all answer for it.")
	case d.p.unfenced != nil:
		say("%s If %s crashes, it moves only after 'ha fence confirm'.", front, strings.Join(d.p.unfenced, " or "))
	default:
		say("%s After a crash it moves once the node is fenced.", front)
	}
}

// Failure describes a bad outcome.
func (p *Proposal) Failure(r Request, o Outcome) error {
	advice := "see 'ha status' and 'ha ready'"
	if p.undo != "" {
		advice += fmt.Sprintf("; '%s' undoes the change", p.undo)
	}
	return fmt.Errorf("%s is not protected: %s\n  %s", r.Unit, o.Problem, advice)
}

// Success describes a good outcome, and what to do next.
func (p *Proposal) Success(r Request, o Outcome) string {
	var state string
	var next []string
	switch backups := strings.Join(o.Backups, " or "); {
	case p.unserved:
		return fmt.Sprintf("%s is configured, but no node passes its check yet. When the back ends run, 'ha ready' shows whether it is protected.", r.Unit)
	case p.Address != "":
		state = fmt.Sprintf("%s serves %s, and %s can take over", o.Holder, r.Front(), backups)
		next = append(next, fmt.Sprintf("'ha drill %s' tests a failover", o.Service))
	case r.Stateless:
		state = "it is healthy on " + strings.Join(append([]string{o.Holder}, o.Backups...), " and ")
		if r.HealthPort != 0 {
			state += fmt.Sprintf(", and port %d reports that", r.HealthPort)
		}
	default:
		state = fmt.Sprintf("%s runs it, and %s can take over", o.Holder, backups)
		next = append(next, fmt.Sprintf("'ha drill %s' tests a failover", o.Service))
	}
	if p.undo != "" {
		next = append(next, fmt.Sprintf("'%s' undoes this", p.undo))
	}
	text := fmt.Sprintf("%s is protected: %s.", r.Unit, state)
	if next != nil {
		text += "\n" + strings.Join(next, "; ") + "."
	}
	return text
}
