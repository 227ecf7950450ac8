package faults_test

import (
	"log"
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"linuxha/internal/testbed/lab/labtest"
)

// TestMain also provides the programs that lab hosts run, each with an address as its argument.
func TestMain(m *testing.M) {
	switch filepath.Base(os.Args[0]) {
	case "backend":
		log.Fatal(http.ListenAndServe(os.Args[1], http.HandlerFunc(backend)))
	case "capture-changes":
		log.Fatal(captureChanges(os.Args[1]))
	case "leak-connections":
		leakConnections(os.Args[1])
	}
	os.Exit(labtest.Run(m))
}
