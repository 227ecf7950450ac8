package config

import (
	"strings"
	"testing"
)

func TestALongFencingWaitIsWarnedOf(t *testing.T) {
	for value, want := range map[string]string{`30000`: "8h20m0s", `"121s"`: "2m1s", `"2min"`: "", `"30000ms"`: "", `0`: ""} {
		doc, err := Read(Source{Name: "c.hcl", Text: []byte("cluster \"c\" {\n  fencing_wait = " + value + "\n}\n")})
		if err != nil {
			t.Fatal(err)
		}
		switch w := doc.Warnings; {
		case want == "" && len(w) == 0:
		case want == "" || len(w) != 1 || w[0].Line != 2 || !strings.Contains(w[0].Error(), want+": a failover may be delayed"):
			t.Errorf("%s: %v", value, w)
		}
	}
}
