package document

import (
	"bytes"
	"compress/gzip"
	"runtime"
	"testing"
	"unicode/utf8"
)

func gzipped(text []byte) []byte {
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	w.Write(text)
	w.Close()
	return out.Bytes()
}

func TestWhatUnpacksTooLargeTakesNoMemory(t *testing.T) {
	const limit = 32 << 20
	bomb := gzipped(make([]byte, limit+1))
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	_, err := Read(bytes.NewReader(bomb), limit)
	runtime.ReadMemStats(&after)
	if taken := after.TotalAlloc - before.TotalAlloc; err == nil || taken > limit/4 {
		t.Errorf("%v, after allocating %d bytes", err, taken)
	}
}

func FuzzRead(f *testing.F) {
	for _, seed := range []string{"a\r\nb\r", "\xef\xbb\xbfa", "\xff\xfea\x00", "\xfe\xff\x00a", `<?xml version="1.0" encoding="ISO-8859-1"?><a b="` + "\xe4\"/>", "BZh9", "\xfd7zXZ\x00"} {
		f.Add([]byte(seed))
		f.Add(gzipped([]byte(seed)))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		const limit = 1 << 16
		if text, err := Read(bytes.NewReader(data), limit); err == nil && len(text) > utf8.UTFMax*limit {
			t.Errorf("%d bytes", len(text))
		}
	})
}
