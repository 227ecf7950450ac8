package dircopy

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"
)

// BenchmarkMemory reports the peak memory of this process and of cp. The sizes ascend, because a peak never falls.
func BenchmarkMemory(b *testing.B) {
	for _, directories := range []int{1, 10, 100} {
		b.Run(fmt.Sprintf("%d files of 32 KiB", directories*filesPerDirectory), func(b *testing.B) {
			c := Copy{Source: b.TempDir(), Target: filepath.Join(b.TempDir(), "copy")}
			for n := range directories {
				fill(b, filepath.Join(c.Source, fmt.Sprint(n)))
			}
			for b.Loop() {
				if err := new(Usage).Add(b.Context(), c.Source); err != nil {
					b.Fatal(err)
				}
				if err := c.Write(b.Context()); err != nil {
					b.Fatal(err)
				}
				if err := c.Compare(b.Context(), func(int64) {}); err != nil {
					b.Fatal(err)
				}
			}
			b.ReportMetric(peakMiB(b, unix.RUSAGE_SELF), "MiB")
			b.ReportMetric(peakMiB(b, unix.RUSAGE_CHILDREN), "MiB-of-cp")
		})
	}
}

const filesPerDirectory = 1000

func fill(b *testing.B, directory string) {
	if err := os.Mkdir(directory, 0o700); err != nil {
		b.Fatal(err)
	}
	content := make([]byte, 32<<10)
	for n := range filesPerDirectory {
		if err := os.WriteFile(filepath.Join(directory, fmt.Sprint(n)), content, 0o600); err != nil {
			b.Fatal(err)
		}
	}
}

func peakMiB(b *testing.B, who int) float64 {
	var usage unix.Rusage
	if err := unix.Getrusage(who, &usage); err != nil {
		b.Fatal(err)
	}
	return float64(usage.Maxrss) / 1024
}
