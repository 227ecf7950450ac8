// Command ha turns Linux hosts into a high-availability cluster. Started under the
// name of one of Pacemaker's tools it is that tool.
package main

import (
	"os"
	"runtime"
	"runtime/debug"

	"linuxha/internal/cli"
)

func main() {
	// No profile shows these samples, and they are never freed.
	runtime.MemProfileRate = 0
	if len(os.Args) > 1 && os.Args[1] == "simulate" { // it ends before collecting garbage pays
		debug.SetGCPercent(-1)
		debug.SetMemoryLimit(1 << 30)
	}
	os.Exit(cli.Main(os.Args))
}
