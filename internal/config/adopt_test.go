package config_test

import (
	"bytes"
	"os"
	"slices"
	"strings"
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/compat/cib"
	"linuxha/internal/config"
)

// A circle of orders is taken over as it is, and the remarks say that it will be refused.
func TestAdoptCircle(t *testing.T) {
	dummy := cluster.Agent{Class: "ocf", Provider: "heartbeat", Type: "Dummy"}
	_, remarks := config.Adopt(&cluster.Config{
		Resources: []cluster.Resource{{ID: "shop", Kind: cluster.Primitive, Agent: dummy}, {ID: "site", Kind: cluster.Primitive, Agent: dummy}},
		Orders:    []cluster.Order{{ID: "back", First: "shop", Then: "site"}, {ID: "front", First: "site", Then: "shop"}},
	}, "c")
	if !slices.ContainsFunc(remarks, func(r config.Remark) bool {
		return r.Kind == config.Differs && r.At == "order front" && strings.Contains(r.Text, "shop waits for site, which waits for shop")
	}) {
		t.Errorf("%+v", remarks)
	}
}

// FuzzAdopt: no CIB crashes what makes a configuration of it; the text is accepted
// unless the remarks say what is to be mended, and is printed the same again.
func FuzzAdopt(f *testing.F) {
	for _, file := range []string{"../cli/testdata/import/old.xml", "../cli/testdata/simulate/shop.xml", "../compat/cib/testdata/everything.xml"} {
		data, err := os.ReadFile(file)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(data)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		doc, err := cib.Parse(string(data), cib.Options{Lenient: true})
		if err != nil {
			return
		}
		text, remarks := config.Adopt(&doc.Config, "c")
		toMend := false
		for _, r := range remarks {
			toMend = toMend || r.Kind == config.ToMend
		}
		adopted, err := config.Parse(config.Source{Name: "adopted.hcl", Text: text})
		if toMend != (err != nil) {
			t.Fatalf("remarks %v, but reading the text: %v\n%s", remarks, err, text)
		}
		if err == nil && !bytes.Equal(config.Format(adopted), text) {
			t.Fatalf("printed\n%s\nthen\n%s", text, config.Format(adopted))
		}
	})
}
