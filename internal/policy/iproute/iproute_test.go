package iproute

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
)

var examples = map[string]string{
	"":                                 "",
	"0.0.0.0/0 dev eth1 via 192.0.2.1": "default via 192.0.2.1 dev eth1",
	"default via fe80::1 dev eth1":     "default via fe80::1 dev eth1",
	"::/0 dev ppp0 table main":         "::/0 dev ppp0",
	"\r\n blackhole 10.1.0.0/16,\r\n10.2.0.1 dev eth0 src 10.0.0.9\n": "blackhole 10.1.0.0/16, 10.2.0.1/32 dev eth0 src 10.0.0.9",
	"default onlink table 7 metric 5 dev eth0 via 192.0.2.1":          "default via 192.0.2.1 dev eth0 metric 5 table 7 onlink",

	"blackhole":                            "error: it has no destination",
	"default":                              "error: it needs via or dev",
	"default via":                          "error: via has no value",
	"default via 192.0.2.1/30":             `error: via: "192.0.2.1/30" is not the address of a host`,
	"default via fe80::1":                  "error: a link-local gateway needs dev",
	"default via 192.0.2.1 onlink":         "error: onlink needs both",
	"default via 192.0.2.1 mtu 1400":       `error: "mtu" is none of`,
	"default via 192.0.2.1 via 192.0.2.2":  "error: it has via twice",
	"default dev eth0 table isp":           `error: table: "isp" is not a number`,
	"default dev a/b":                      "error: is not the name of an interface",
	"10.1.0.1/16 dev eth0":                 "error: write 10.1.0.0/16",
	"10.1.0.0/16 via 2001:db8::1":          "error: it mixes IPv4 and IPv6",
	"office dev eth0":                      `error: "office" is neither default nor a network`,
	"prohibit default dev eth0":            "error: prohibit takes neither",
	"default dev eth0, 0.0.0.0/0 dev eth0": "error: is listed twice",
}

func TestParse(t *testing.T) {
	for text, want := range examples {
		routes, err := Parse(text)
		if message, fails := strings.CutPrefix(want, "error: "); fails {
			if err == nil || !strings.Contains(err.Error(), message) {
				t.Errorf("%q: got %v, want the error %q", text, err, message)
			}
		} else if err != nil || Format(routes) != want {
			t.Errorf("%q: got %q (%v), want %q", text, Format(routes), err, want)
		}
	}
}

func TestTheRoutesAreLimited(t *testing.T) {
	var text strings.Builder
	for n := range MaxRoutes + 1 {
		fmt.Fprintf(&text, "default dev eth0 metric %d\n", n)
	}
	if _, err := Parse(text.String()); err == nil {
		t.Error("they are accepted")
	}
}

func FuzzParse(f *testing.F) {
	for text := range examples {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		routes, err := Parse(text)
		if err != nil {
			return
		}
		if again, err := Parse(Format(routes)); err != nil || !slices.Equal(again, routes) {
			t.Errorf("%q is written as %q, which is read as %v (%v)", text, Format(routes), again, err)
		}
	})
}

func TestWhichRouteStandsInForTheHostsDefault(t *testing.T) {
	for text, want := range map[string]bool{
		"default via 192.0.2.1":           true,
		"default dev ppp0 table 254":      true,
		"default via 192.0.2.1 table 100": false,
		"blackhole default metric 9999":   false,
		"default via 2001:db8::1":         false,
		"10.0.0.0/8 via 192.0.2.1":        false,
	} {
		routes, err := Parse(text)
		if err != nil || routes[0].IsDefaultFor(netip.MustParseAddr("192.0.2.2")) != want {
			t.Errorf("%s: want %t; error: %v", text, want, err)
		}
	}
}
