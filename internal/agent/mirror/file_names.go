package mirror

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	// namingTime limits debugfs, which reads every inode and directory.
	namingTime = time.Minute
	// maxNamed bounds the blocks whose files are looked up, and the files that are named.
	maxNamed = 64
)

// filesWith returns the paths, within the volume, of the files that have some blocks. It is only a help to the
// administrator, so any failure leaves the list shorter.
func filesWith(ctx context.Context, minor int, blocks []comparedBlock) []string {
	ctx, cancel := context.WithTimeout(ctx, namingTime)
	defer cancel()
	var numbers []string
	for _, block := range blocks[:min(len(blocks), maxNamed)] {
		numbers = append(numbers, strconv.FormatInt(block.Number, 10))
	}
	lookUp := func(request string, keys []string) []string {
		if len(keys) == 0 {
			return nil
		}
		table, _ := run(ctx, nil, "debugfs", "-R", request+" "+strings.Join(keys, " "), devicePath(minor))
		return parseLookup(table)
	}
	paths := lookUp("ncheck", lookUp("icheck", numbers))
	return paths[:min(len(paths), maxNamed)]
}

// parseLookup returns the distinct answers in the table of icheck or ncheck. Each row has a number, a tab and
// the answer, which is in angle brackets if there is none.
func parseLookup(table string) (answers []string) {
	for line := range strings.Lines(table) {
		key, answer, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "\t")
		_, err := strconv.ParseUint(key, 10, 64)
		if err == nil && answer != "" && !strings.HasPrefix(answer, "<") && !slices.Contains(answers, answer) {
			answers = append(answers, answer)
		}
	}
	return answers
}
