package crm

import (
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"linuxha/internal/cluster"
)

func fileWith(t *testing.T, text string) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "file.xml")
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

// DRBD's crm-fence-peer.9.sh changes a copy of the CIB and sends the difference.
func TestPatchOfTheRunningCluster(t *testing.T) {
	h := newHost(t, cluster.Config{Name: "web", Resources: []cluster.Resource{{ID: "db", Kind: cluster.Primitive, Agent: cluster.Agent{Class: "ocf", Provider: "heartbeat", Type: "Dummy"}}}})
	cib, _ := h.tool(t, "cibadmin -Q")
	ban := func(node, options string) string {
		changed := fileWith(t, cib)
		location := fileWith(t, fmt.Sprintf(`<rsc_location id="not-%[1]s" rsc="db" node="%[1]s" score="-INFINITY"/>`, node))
		h.play(t, []step{{"CIB_file=" + changed + " cibadmin --modify --allow-create -o constraints -x " + location, "", 0}})
		patch, code := h.tool(t, "crm_diff -o "+fileWith(t, cib)+" -n "+changed+options)
		if code != exitError {
			t.Errorf("crm_diff ends with %d", code)
		}
		return "cibadmin --patch -x " + fileWith(t, patch)
	}
	broken := func(change string) string {
		return "cibadmin -P -x " + fileWith(t, `<diff format="2"><change operation="delete" path="//rsc_location"/>`+change+`</diff>`)
	}
	const locations = "/cib/configuration/constraints/rsc_location"
	h.play(t, []step{
		{ban("alpha", ""), "", 0},
		{ban("beta", ""), "", exitOld},
		{ban("gamma", " --no-version"), "", 0},
		{broken(`<change operation="move" path="/cib/nothing" position="0"/>`), "", exitNone},
		{broken(`<change operation="create" path="/cib" position="-1"><a/></change>`), "", exitData},
		{broken(`<change operation="delete" path="/cib"/>`), "", exitData},
		{"cibadmin -P -X <cib/>", "", exitData},
		{"cibadmin -Q --node-path --xpath " + locations, locations + "[@id='not-gamma']\n" + locations + "[@id='not-alpha']\n", 0},
		{"crm_diff -O <cib/> -N <cib/>", "", 0},
	})
}

// Whoever makes a patch between two random trees, both tools make the same of it.
func TestPatchesAsTheOriginal(t *testing.T) {
	const original = "/usr/sbin/crm_diff"
	if _, err := os.Stat(original); err != nil {
		t.Skip("the reference is not installed here: pacemaker-cli-utils")
	}
	random := rand.New(rand.NewPCG(1, 2))
	tree := func(epoch string) string {
		cib := element("cib", "crm_feature_set", featureSet, "admin_epoch", "0", "epoch", epoch, "num_updates", "0")
		for _, i := range random.Perm(5)[:4] {
			group := cib.Add(element("group", "id", fmt.Sprint("g", i)))
			for _, k := range random.Perm(4)[:random.IntN(5)] {
				group.Add(element("primitive", "id", fmt.Sprint("p", i, "-", k), "type", []string{"", "a", "b"}[random.IntN(3)]))
			}
		}
		return cib.String()
	}
	ours := func(options string) string {
		out, _ := (&host{}).tool(t, "crm_diff "+options)
		return out
	}
	theirs := func(options string) string {
		out, _ := exec.Command(original, strings.Fields(options)...).Output() // a difference is exit code 1
		return string(out)
	}
	for range 20 {
		before, after := "-o "+fileWith(t, tree("1")), tree("2")
		for i, diff := range []func(string) string{ours, theirs} {
			patch := diff(before + " -n " + fileWith(t, after))
			apply := before + " -p " + fileWith(t, patch)
			if got, want := ours(apply), theirs(apply); got != want || i == 0 && got != after {
				t.Fatalf("the patch\n%s\nleads to\n%s\nby the original to\n%s\nand was made for\n%s", patch, got, want, after)
			}
		}
	}
}
