package certs

import (
	"strings"
	"testing"
)

func TestDecodeSkipsNoCertificate(t *testing.T) {
	one := string(encode("CERTIFICATE", []byte("content")))
	for second, want := range map[string]int{
		"\ufeff" + one: 2, strings.ReplaceAll(one, "\n", "\r\n  "): 2, "#" + strings.ReplaceAll(one, "\n", "\n#"): 1,
		one[:35]: 0, strings.TrimSpace(one) + one: 0, strings.ReplaceAll(one, " ", " TRUSTED "): 0,
	} {
		if got, err := Decode([]byte(one + second)); len(got) != want || (err != nil) != (want == 0) {
			t.Errorf("%q: got %d, %v", second, len(got), err)
		}
	}
}
