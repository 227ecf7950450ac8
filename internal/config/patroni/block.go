package patroni

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/hashicorp/hcl/v2/hclwrite"
	"github.com/zclconf/go-cty/cty"
)

// block is a postgres block. It is printed here, because it may have placeholders that config refuses.
type block struct {
	name, adopt, data, bin      string
	port, healthPort            string
	synchronous, synchronousMin string
	maxWALKept, clientCA        string
	neverPrimary, slots         []string
	hba, ident                  []string
	settings                    map[string]string
}

// attribute has the expression "" if it is not set.
type attribute struct{ name, expression string }

func (b *block) attributes() []attribute {
	return []attribute{
		{"adopt", single(b.adopt)}, {"data", single(b.data)}, {"bin", single(b.bin)},
		{"port", single(b.port)}, {"health_port", single(b.healthPort)}, {"promote_after", single("lease")},
		{"synchronous", single(b.synchronous)}, {"synchronous_min", single(b.synchronousMin)},
		{"max_wal_kept", single(b.maxWALKept)}, {"client_ca", single(b.clientCA)},
		{"never_primary", list(b.neverPrimary)}, {"slots", list(b.slots)},
		{"hba", list(b.hba)}, {"ident", list(b.ident)}, {"settings", object(b.settings)},
	}
}

func (b *block) text() string {
	var text strings.Builder
	fmt.Fprintf(&text, "postgres %q {\n", b.name)
	for _, a := range b.attributes() {
		if a.expression != "" {
			fmt.Fprintf(&text, "%s = %s\n", a.name, a.expression)
		}
	}
	return string(hclwrite.Format([]byte(text.String() + "}\n")))
}

func value(text string) cty.Value {
	if n, err := strconv.Atoi(text); err == nil && strconv.Itoa(n) == text {
		return cty.NumberIntVal(int64(n))
	}
	return cty.StringVal(text)
}

func single(text string) string {
	if text == "" {
		return ""
	}
	return string(hclwrite.TokensForValue(value(text)).Bytes())
}

func list(items []string) string {
	if len(items) == 0 {
		return ""
	}
	var lines strings.Builder
	for _, item := range items {
		lines.WriteString(single(item) + ",\n")
	}
	return "[\n" + lines.String() + "]"
}

func object(entries map[string]string) string {
	if len(entries) == 0 {
		return ""
	}
	values := map[string]cty.Value{}
	for name, text := range entries {
		values[name] = value(text)
	}
	return string(hclwrite.TokensForValue(cty.ObjectVal(values)).Bytes())
}
