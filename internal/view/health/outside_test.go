package health

import (
	"strings"
	"testing"
)

func TestHintForAClonedHost(t *testing.T) {
	hint := findOutside(&Host{Outside: &Outside{Refusal: "alpha: beta is still considered online", NameInUse: true}})[0].hint
	if !strings.Contains(hint, "this host only") || strings.Contains(hint, "all nodes") {
		t.Error(hint)
	}
}
