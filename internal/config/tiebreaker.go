package config

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/cluster/tiebreaker"
)

// TiebreakerAt is the Problem.At of the tiebreaker block.
const TiebreakerAt = "tiebreaker"

// storeField is one entry of the map s3 or witness. Only a secret has a file.
type storeField struct {
	name        string
	value, file *string
}

func s3Fields(s *tiebreaker.S3) []storeField {
	return []storeField{{"url", &s.URL, nil}, {"region", &s.Region, nil}, {"key", &s.Key, nil}, {"secret", &s.Secret, &s.SecretFile}, {"ca_file", &s.CAFile, nil}}
}

func witnessFields(w *tiebreaker.Witness) []storeField {
	return []storeField{{"address", &w.Address, nil}, {"token", &w.Token, &w.TokenFile}}
}

func (r *reader) tiebreaker(b *hcl.Block) {
	c := r.open(TiebreakerAt, b.DefRange, b.Body, []string{"disks", "s3", "witness", "timeout"})
	s := &tiebreaker.Store{Disks: c.list("disks")}
	if c.has("disks") && len(s.Disks) == 0 {
		r.errorf(c.content.Attributes["disks"].Range, "list one disk, or three", "%s: disks is empty", c.at)
	}
	if c.has("s3") {
		s.S3 = &tiebreaker.S3{}
		c.storeFields("s3", s3Fields(s.S3))
	}
	if c.has("witness") {
		s.Witness = &tiebreaker.Witness{}
		c.storeFields("witness", witnessFields(s.Witness))
	}
	if c.has("timeout") {
		text := c.text("timeout")
		var err error
		if s.Timeout, err = settings.ParseSeconds(text); err != nil || s.Timeout == 0 {
			r.errorf(c.content.Attributes["timeout"].Range, timeoutHint, "%s: timeout cannot be %.40q", c.at, text)
		}
	}
	r.cfg.Tiebreaker = s
}

func (b *body) storeFields(attribute string, fields []storeField) {
	known := map[string]storeField{}
	for _, f := range fields {
		known[f.name] = f
	}
	for _, e := range b.entries(attribute) {
		b.where[b.at+"."+attribute+"."+e.name] = e.rng
		switch f, ok := known[e.name]; {
		case !ok:
			b.errorf(e.rng, attribute+" has "+strings.Join(slices.Sorted(maps.Keys(known)), ", "), "%s: there is no %q here", b.at, e.name)
		case e.file == "":
			*f.value = e.value
		case f.file == nil:
			b.errorf(e.rng, "file(...) is only for the secret or the token", "%s: %s must be a plain value", b.at, e.name)
		default:
			*f.file = e.file
		}
	}
}

func (p *printer) tiebreaker(s *tiebreaker.Store) {
	if s == nil {
		return
	}
	p.begin(TiebreakerAt, "")
	if len(s.Disks) > 0 {
		p.attr("disks", list(s.Disks))
	}
	if s.S3 != nil {
		p.storeFields("s3", s3Fields(s.S3))
	}
	if s.Witness != nil {
		p.storeFields("witness", witnessFields(s.Witness))
	}
	if s.Timeout != 0 {
		p.attr("timeout", quote(settings.DurationText(s.Timeout)))
	}
	p.end()
}

func (p *printer) storeFields(attribute string, fields []storeField) {
	p.open(attribute + " =")
	for _, f := range fields {
		switch {
		case f.file != nil && *f.file != "":
			p.attr(f.name, pairValue(cluster.NVPair{File: *f.file}))
		case *f.value != "":
			p.attr(f.name, quote(*f.value))
		}
	}
	p.close()
}

func tiebreakerReference(b *strings.Builder) {
	fmt.Fprintf(b, `## Tie-breaker (block `+"`tiebreaker`"+`)

The block has exactly one of the first three fields.

| name | value |
|---|---|
| `+"`disks`"+` | one or three shared block devices, by paths that are the same on both nodes |
| `+"`s3`"+` | a map: `+"`url`"+` (the bucket, optionally with a prefix), `+"`key`, `secret`, `region`"+` (default %s), `+"`ca_file`"+` (default: the system's CAs) |
| `+"`witness`"+` | a map: `+"`address`"+` (HOST or HOST:PORT, default port %d), `+"`token`"+` |
| `+"`timeout`"+` | the limit for one request, from %v to %v (default %v) |

`+"`secret` and `token` may be `file(\"PATH\")`"+`. Each node reads the file before every request.

`, tiebreaker.DefaultRegion, tiebreaker.WitnessPort, minStoreTimeout, settings.DurationText(MaxStoreTimeout), tiebreaker.DefaultTimeout)
}
