package postgres

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"os"
	"regexp"
)

// value returns the result of a query, or "" if it fails.
func (o origin) value(ctx context.Context, query string) string {
	ctx, cancel := context.WithTimeout(ctx, originPatience)
	defer cancel()
	if row, err := o.Row(ctx, query); err == nil {
		return row[0]
	}
	return ""
}

// damage returns an error that names the first page of which pg_basebackup has warned, or nil. The
// warning is in the server's language: a relation's file, a block, and two checksums.
func (db database) damage(ctx context.Context, primary origin) error {
	output, err := os.Open(db.toolOutput())
	if err != nil {
		return nil
	}
	defer output.Close()
	warning := regexp.MustCompile(`((?:global|(?:base|PG_\w+)/(\d+))/(\d+)[\w.]*)[^\w:][^\d:]*(\d+) ?:.* [0-9A-F]{1,4}\b.* [0-9A-F]{1,4}\b`)
	for lines := bufio.NewScanner(output); lines.Scan(); {
		if m := warning.FindStringSubmatch(lines.Text()); m != nil {
			name := primary.value(ctx, "select datname from pg_database where oid = 0"+m[2])
			return fmt.Errorf("the primary on %s has a damaged page: block %s of %s (database %q, relfilenode %s); "+
				"switch over to an intact replica and rebuild %[1]s, or repair that relation, or set ignore_checksum_failure = \"on\" to copy the damage",
				primary.node, m[4], m[1], cmp.Or(name, usualDatabase), m[3])
		}
	}
	return nil
}
