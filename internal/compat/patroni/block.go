package patroni

import "linuxha/internal/config"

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

func (b *block) attributes() []attribute {
	return []attribute{
		{"adopt", b.adopt}, {"data", b.data}, {"bin", b.bin},
		{"port", b.port}, {"health_port", b.healthPort}, {"promote_after", "lease"},
		{"synchronous", b.synchronous}, {"synchronous_min", b.synchronousMin},
		{"max_wal_kept", b.maxWALKept}, {"client_ca", b.clientCA},
		{"never_primary", b.neverPrimary}, {"slots", b.slots},
		{"hba", b.hba}, {"ident", b.ident}, {"settings", b.settings},
	}
}

type attribute struct {
	name  string
	value any
}

func (b *block) text() string {
	w := config.NewBlockWriter("postgres", b.name)
	for _, a := range b.attributes() {
		switch value := a.value.(type) {
		case string:
			w.Value(a.name, value)
		case []string:
			w.List(a.name, value)
		case map[string]string:
			w.Object(a.name, value)
		}
	}
	return w.End()
}
