// Command rejudge prints the verdict on saved records, without a lab. With one record, it also prints
// the timeline. It knows no limits, and exits with 1 if any record breaks a rule.
package main

import (
	"fmt"
	"os"

	"linuxha/internal/testbed/judge"
)

func main() {
	paths := os.Args[1:]
	if len(paths) == 0 {
		fmt.Fprintln(os.Stderr, "usage: rejudge RECORD...")
		os.Exit(2)
	}
	code := 0
	for _, path := range paths {
		record, err := judge.Load(path)
		if err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(2)
		}
		if len(paths) == 1 {
			fmt.Print(record.Timeline())
		}
		for _, finding := range judge.Judge(record) {
			fmt.Println(record.Row, finding)
			code = 1
		}
	}
	os.Exit(code)
}
