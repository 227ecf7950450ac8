package chaos

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"linuxha/client"
	"linuxha/internal/testbed/lab"
)

// statusPatience is how long the nodes may take to agree with the hosts once the cluster has recovered.
const statusPatience = 30 * time.Second

// observation is what the lab sees without asking the cluster.
type observation struct {
	off    []string            // hosts
	owners map[string][]string // hosts, by the service whose claim they hold
	served bool                // the client has had a write acknowledged meanwhile
}

// checkStatus compares the status on every node with the hosts and the client. It records the
// false statements that are left when its patience ends.
func (c *chaos) checkStatus(ctx context.Context, writer *lab.Writer) error {
	for deadline := time.Now().Add(statusPatience); ; {
		acknowledged := writer.Acknowledged()
		var answers []*client.Status
		for _, node := range c.lab.Nodes() {
			if s, err := c.lab.StatusOn(ctx, node); err == nil { // one node may still be booting
				answers = append(answers, s)
			}
		}
		seen, err := observeHosts(c.lab)
		if err != nil {
			return err
		}
		seen.served = writer.Acknowledged() > acknowledged
		var wrong []string
		if len(answers) == 0 {
			wrong = append(wrong, "no node answers a request for its status")
		}
		for _, s := range answers {
			wrong = append(wrong, falseStatements(s, seen)...)
		}
		if len(wrong) == 0 || time.Now().After(deadline) {
			c.report.StatusChecks += len(answers)
			c.report.FalseStatus = append(c.report.FalseStatus, wrong...)
			return nil
		}
		if err := lab.Sleep(ctx, 200*time.Millisecond); err != nil {
			return err
		}
	}
}

func observeHosts(l *lab.Lab) (seen observation, err error) {
	hosts, err := l.Status()
	if err != nil {
		return seen, err
	}
	for _, h := range hosts.Hosts {
		if h.State == "off" {
			seen.off = append(seen.off, h.Name)
		}
	}
	claims, err := l.Owners()
	seen.owners = map[string][]string{}
	for service, what := range map[string]string{lab.ServiceGroup: "ledger", lab.GuestResource: lab.GuestResource} {
		for _, claim := range claims[what] {
			host, _, _ := strings.Cut(claim, ".")
			seen.owners[service] = append(seen.owners[service], host)
		}
	}
	return seen, err
}

// falseStatements returns what a status reports and an observation contradicts.
func falseStatements(s *client.Status, seen observation) (wrong []string) {
	add := func(format string, args ...any) {
		wrong = append(wrong, s.Node+" reports "+fmt.Sprintf(format, args...))
	}
	for _, n := range s.Nodes {
		if n.State == "online" && slices.Contains(seen.off, n.Name) {
			add("%s as online, but it has no power", n.Name)
		}
	}
	for _, x := range s.Services {
		if x.ID != lab.ServiceGroup && x.ID != lab.GuestResource {
			continue
		}
		owners := seen.owners[x.ID]
		if x.ID == lab.ServiceGroup && s.Quorate && (x.Level == client.LevelFailing && seen.served || s.Level == client.LevelOK && !seen.served) {
			add("its health as %s and that of %s as %s, but the client is served: %t", s.Level, x.ID, x.Level, seen.served)
		}
		switch runs := len(x.On) > 0; {
		case x.State == client.ServiceUnknown && !s.Quorate:
		case runs && !slices.Contains(owners, x.On[0]), !runs && len(owners) > 0:
			add("%s as %s on %v, but it runs on %v", x.ID, x.State, x.On, owners)
		case runs && x.ID == lab.ServiceGroup && !seen.served:
			add("%s as %s, but the client is not served", x.ID, x.State)
		}
	}
	return wrong
}
