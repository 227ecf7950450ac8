package acceptance

import (
	"errors"
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/tier"
)

const recoveryPage = "../operate/recovery.md"

// withDistantCopy returns a database on host2 to host4. Its fourth copy is on host1, which has never voted.
func withDistantCopy(t *testing.T) *database {
	d := unfencedOn(t, lab.Spec{Nodes: 4, Links: 1, Systemd: true, NoFenceDevice: true}, "sealing")
	d.writesDirectly, d.neverPrimary = false, "host1"
	d.base = "cluster \"db\" {}\nnode \"host1\" { vote = false }\n"
	d.types("host2", "ha init --name db --link "+addressOf("host2"))
	d.must(d.lab.WriteFile(t.Context(), "host2", "/root/base.hcl", d.base))
	d.types("host2", "ha apply --yes /root/base.hcl")
	for _, node := range []string{"host3", "host4", "host1"} {
		token := d.types("host2", `ha token | grep -oP -- '--token \K\S+' | tr -d '\n'`)
		d.types(node, "ha join "+addressOf("host2")+" --token "+token)
	}
	d.configure("synchronous_min = 1\n" + `never_primary = ["host1"]`)
	d.sees(`ha postgres psql db -- -c "create user app password 'APP-PASSWORD'" -c "create database app owner app"`, "CREATE DATABASE")
	d.use()
	return d
}

// It plays the steps of the manual, which the refusal of 'ha quorum force' names.
func TestUnfencedTakeoverWithADistantCopy(t *testing.T) {
	tier.Release(t)
	d := withDistantCopy(t)
	mainSite := []string{"host2", "host3", "host4"}
	d.settle()
	d.awaitWrites()
	received := d.writes.confirmed()
	d.checkCopies()
	for _, node := range mainSite {
		d.must(d.lab.Crash(node))
	}
	d.await("host1 reaches no other node", func() error {
		s, err := d.lab.StatusOn(t.Context(), "host1")
		if err != nil {
			return err
		}
		for _, n := range s.Nodes {
			if n.Reachable && n.Name != "host1" {
				return errors.New(lab.Describe(s))
			}
		}
		return nil
	})
	const takeover = "Taking over with a distant copy"
	d.refused("host1", "ha quorum force --yes", "vote = false", takeover)

	d.writes.forget() // the copy may lack the last ones
	Follow(t, d.lab, recoveryPage, takeover)
	d.copies, d.neverPrimary = []string{"host1"}, ""
	d.checkCopies()
	if lost := missing(received, d.sql("select n from numbers")); len(lost) > 0 {
		t.Errorf("the database lacks %d of the %d rows that the distant copy had", len(lost), len(received))
	}

	for _, node := range mainSite {
		d.must(d.lab.Isolate(node))
		d.must(d.lab.Start(node))
		d.awaitStatus(node, node+" has no quorum")
	}
	Follow(t, d.lab, recoveryPage, "Erasing the former hosts")
	for _, node := range mainSite {
		d.must(d.lab.Heal(node))
	}
	Follow(t, d.lab, recoveryPage, "Adding the former hosts again")
	d.regain()

	d.types("host1", "ha postgres switchover db host2; ha apply --yes /root/former.hcl")
	d.neverPrimary = "host1"
	d.settle()
	d.checkCopies()
}
