package config

import (
	"fmt"
	"net/netip"
	"net/url"
	"path"
	"slices"
	"strings"
	"time"
	"unicode"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/fencesafety"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/cluster/tiebreaker"
)

// MaxStoreTimeout is the longest timeout of a tie-breaker.
const MaxStoreTimeout = time.Minute

const (
	minStoreTimeout = 100 * time.Millisecond
	maxStoreText    = 1024 // bytes of one path, address or credential
)

var timeoutHint = fmt.Sprintf(`write a duration from %v to %s, for example "1.5s"`, minStoreTimeout, settings.DurationText(MaxStoreTimeout))

func (v *validator) tiebreaker() {
	s := v.cfg.Tiebreaker
	if s == nil {
		return
	}
	var stores []string
	if len(s.Disks) > 0 {
		stores = append(stores, "disks")
		v.disks(s.Disks)
	}
	if s.S3 != nil {
		stores = append(stores, "s3")
		v.s3(s.S3)
	}
	if s.Witness != nil {
		stores = append(stores, "witness")
		v.witness(s.Witness)
	}
	const one = "set exactly one of disks, s3 and witness"
	switch {
	case len(stores) == 0:
		v.add(TiebreakerAt, "", one, "it has no store")
	case len(stores) > 1:
		v.add(TiebreakerAt, stores[1], one, "it has %s", strings.Join(stores, " and "))
	}
	if s.Timeout != 0 && (s.Timeout < minStoreTimeout || s.Timeout > MaxStoreTimeout) {
		v.add(TiebreakerAt, "timeout", timeoutHint, "timeout cannot be %v", s.Timeout)
	}
}

func (v *validator) disks(disks []string) {
	if len(disks) != 1 && len(disks) != 3 {
		v.add(TiebreakerAt, "disks", "list one disk, or three so that one may fail", "it has %d disks", len(disks))
		return
	}
	for i, disk := range disks {
		switch {
		case !isStorePath(disk):
			v.add(TiebreakerAt, "disks", "write an absolute path such as /dev/disk/by-id/NAME", "%.80q cannot be the path of a disk", disk)
		case slices.ContainsFunc(disks[:i], func(other string) bool { return path.Clean(other) == path.Clean(disk) }):
			v.add(TiebreakerAt, "disks", "list three different disks, or only one", "%s is listed twice", disk)
		}
	}
}

func isStorePath(p string) bool {
	return path.IsAbs(p) && len(p) <= maxStoreText && !strings.ContainsFunc(p, unicode.IsControl)
}

// s3 and witness never quote a value: a secret may have been pasted into the wrong field.
func (v *validator) s3(s *tiebreaker.S3) {
	v.storeFields("s3", s3Fields(s), "url", "key", "secret")
	const form = "write https://HOST/BUCKET, optionally followed by /PREFIX"
	switch u, _ := url.Parse(s.URL); {
	case s.URL == "":
	case !isWebAddress(s.URL):
		v.add(TiebreakerAt, "s3.url", form, "url is not an HTTP or HTTPS URL")
	case u.User != nil || strings.ContainsAny(s.URL, "?#"):
		v.add(TiebreakerAt, "s3.url", form+"; credentials go into key and secret", "url cannot have a user, a query or a fragment")
	case !isPlain(u.EscapedPath(), "/") || strings.TrimSuffix(u.Path, "/") != strings.TrimSuffix(path.Clean("/"+u.Path), "/"):
		v.add(TiebreakerAt, "s3.url", "use letters, digits, '.', '_' and '-' between single slashes", "url has an unsupported path")
	}
	if !isPlain(s.Region, "") {
		v.add(TiebreakerAt, "s3.region", `write for example "eu-central-1"`, "region is not the name of a region")
	}
	if strings.ContainsFunc(s.Key, func(c rune) bool { return c <= ' ' || c > '~' || c == '/' || c == ',' }) {
		v.add(TiebreakerAt, "s3.key", "write the access key ID, without spaces, commas and slashes", "key is not an access key ID")
	}
	if s.CAFile != "" && !isStorePath(s.CAFile) {
		v.add(TiebreakerAt, "s3.ca_file", "write the absolute path of a PEM file", "ca_file is not an absolute path")
	}
	if s.CAFile != "" && strings.HasPrefix(strings.ToLower(s.URL), "http:") {
		v.add(TiebreakerAt, "s3.ca_file", "use https in url, or remove ca_file", "ca_file has no effect without TLS")
	}
}

// isPlain tells whether text has only letters, digits, "._-" and the characters of also.
func isPlain(text, also string) bool {
	return !strings.ContainsFunc(text, func(c rune) bool {
		return c > unicode.MaxASCII || !unicode.IsLetter(c) && !unicode.IsDigit(c) && !strings.ContainsRune("._-"+also, c)
	})
}

func (v *validator) witness(w *tiebreaker.Witness) {
	v.storeFields("witness", witnessFields(w), "address", "token")
	if w.Address != "" && (strings.ContainsAny(w.Address, "/@?#") || strings.HasSuffix(w.Address, ":") || !isWebAddress(w.URL())) {
		v.add(TiebreakerAt, "witness.address", "write HOST, HOST:PORT or [IPV6]:PORT", "address is not the address of a host")
	}
}

func (v *validator) storeFields(attribute string, fields []storeField, required ...string) {
	for _, f := range fields {
		member, inFile := attribute+"."+f.name, f.file != nil && *f.file != ""
		switch {
		case inFile && *f.value != "":
			v.add(TiebreakerAt, member, "set only one of them", "%s is given both as a value and as a file", f.name)
		case inFile && !isStorePath(*f.file):
			v.add(TiebreakerAt, member, `write for example file("/etc/ha-secrets/tiebreaker")`, "the file of %s needs an absolute path", f.name)
		case !inFile && *f.value == "" && slices.Contains(required, f.name):
			v.add(TiebreakerAt, attribute, attribute+" needs "+strings.Join(required, ", "), "%s is missing", f.name)
		case len(*f.value) > maxStoreText:
			v.add(TiebreakerAt, member, "", "%s is longer than %d bytes", f.name, maxStoreText)
		case strings.HasPrefix(*f.value, cluster.HiddenValue):
			v.add(TiebreakerAt, member, `write the secret itself, or file("/etc/ha-secrets/tiebreaker")`, "%s is %q, which is only shown in place of a secret", f.name, cluster.HiddenValue)
		}
	}
}

// tiebreakerHost refuses a store that would fail together with a node. Host names are not resolved.
func (c *memberCheck) tiebreakerHost(owner map[netip.Addr]string) {
	s := c.cfg.Tiebreaker
	if s == nil || s.Host() == "" {
		return
	}
	host := s.Host()
	p := Problem{At: TiebreakerAt, Member: s.Kind(), Hint: "run it on a third machine: if it fails together with a node, the other node stops its services"}
	addr, _ := netip.ParseAddr(host)
	addr = addr.Unmap()
	virtual := heldAddresses(c.cfg)
	switch {
	case owner[addr] != "":
		p.Text = fmt.Sprintf("%s is an address of node %s", host, owner[addr])
	case slices.ContainsFunc(c.members, func(m cluster.Member) bool { return strings.EqualFold(m.Name, host) }):
		p.Text = host + " is a node of this cluster"
	case addr.IsValid() && slices.ContainsFunc(virtual, func(h held) bool { return h.addr == addr }):
		p.Text = host + " is a virtual IP of this cluster"
	case addr.IsLoopback() || addr.IsUnspecified() || strings.EqualFold(host, "localhost"):
		p.Text, p.Remark = host+" is each node itself, which works only for a tunnel to a store elsewhere", true
	default:
		return
	}
	c.problems = append(c.problems, p)
}

// CheckTiebreaker remarks on a tie-breaker that cannot bring about a failover.
func CheckTiebreaker(cfg *cluster.Config, members []cluster.Member) (remarks []Problem) {
	switch {
	case cfg.Tiebreaker == nil:
	case len(members) > 2:
		remarks = append(remarks, Problem{At: TiebreakerAt, Remark: true,
			Text: fmt.Sprintf("it stays inactive, because the cluster has %d nodes", len(members)), Hint: "a tie-breaker is only used with two nodes"})
	case cfg.TiebreakerUnused(members) != "":
		remarks = append(remarks, Problem{At: TiebreakerAt, Remark: true,
			Text: "it stays inactive, because " + cfg.TiebreakerUnused(members), Hint: "a tie-breaker is only used with two nodes that both vote"})
	case (&cluster.State{Format: cluster.Format, Members: members}).WithConfig(*cfg).FencingOptional():
	case cfg.Watchdog == nil && !fencesafety.Usable(cfg, members):
		remarks = append(remarks, Problem{At: TiebreakerAt, Remark: true,
			Text: "without a watchdog or a fence device, the services of a lost node are not recovered until you run 'ha fence confirm'",
			Hint: `add watchdog = { device = "/dev/watchdog" } to the cluster block`})
	}
	return remarks
}
