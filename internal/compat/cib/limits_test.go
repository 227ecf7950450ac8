package cib

import (
	"fmt"
	"runtime"
	"strings"
	"testing"
)

func numbered(format string, n int) string {
	var b strings.Builder
	for i := range n {
		fmt.Fprintf(&b, format, i)
	}
	return b.String()
}

// parseCheaply fails if Parse allocates out of proportion to the text.
func parseCheaply(t *testing.T, text string, o Options) (*CIB, error) {
	t.Helper()
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	c, err := Parse(text, o)
	runtime.ReadMemStats(&after)
	if used := after.TotalAlloc - before.TotalAlloc; used > 16<<20+1000*uint64(len(text)) {
		t.Errorf("%d bytes are allocated for a text of %d", used, len(text))
	}
	return c, err
}

func TestSmallDocumentsHaveASmallCost(t *testing.T) {
	shared := `<meta_attributes id="m">` + numbered(`<nvpair id="n%d" name="a" value="b"/>`, 1000) + `</meta_attributes>`
	for _, c := range []struct{ resources, want string }{
		{"<group" + numbered(` a%d=""`, 1000) + "/>", "more than 256 attributes"},
		{strings.Repeat("<group/>", 5000), "and 990 more"},
		{`<group id="` + strings.Repeat("a", 2000) + `"/>`, "longer than 1024 bytes"},
		{`<group id="g">` + shared + strings.Repeat(`<meta_attributes id-ref="m"/>`, 1000) + `</group>`, "too often"},
		{`<template id="t">` + shared + `</template>` + numbered(`<primitive id="p%d" template="t"/>`, 1000), "too often"},
		{`<group id="g"><meta_attributes id="m"><rule id="r"><rule id-ref="r"/></rule></meta_attributes></group>`, "in a cycle"},
		{`<group id="g"><instance_attributes>` + numbered(`<nvpair name="a%d" value="b"/>`, 1001) + `</instance_attributes></group>`, "1000 parameters"},
		{`<template id="t"/>` + numbered(`<primitive id="p%d" template="t"/>`, 600) + `</resources><constraints><rsc_order id="o" first="t" then="t"/></constraints><resources>`, "pairs of resources"},
		{numbered(`<bundle id="b%d"><docker image="i" replicas="9999"/></bundle>`, 100), "<nil>"},
	} {
		_, err := parseCheaply(t, "<configuration><resources>"+c.resources+"</resources></configuration>", Options{Lenient: true})
		if !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%.50s: got %.200v, want %s", c.resources, err, c.want)
		}
	}
}
