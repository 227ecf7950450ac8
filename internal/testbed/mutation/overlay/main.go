// Overlay writes the mutated sources to a directory, and prints the file to pass to
// 'go test -overlay'. scripts/test-mutations runs it in the root of the module.
package main

import (
	"fmt"
	"log"
	"os"

	"linuxha/internal/testbed/mutation"
)

func main() {
	log.SetFlags(0)
	if len(os.Args) != 2 {
		log.Fatal("usage: overlay DIRECTORY")
	}
	all, err := mutation.All()
	if err != nil {
		log.Fatal(err)
	}
	path, err := mutation.WriteOverlay(".", os.Args[1], all)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(path)
}
