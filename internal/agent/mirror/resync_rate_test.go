package mirror

import "testing"

func TestResyncSpeed(t *testing.T) {
	const proc = `version: 8.4.11 (api:1/proto:86-101)

 0: cs:Connected ro:Primary/Secondary ds:UpToDate/UpToDate C r-----
    ns:0 nr:0 dw:0 dr:0 al:0 bm:0 lo:0 pe:0 ua:0 ap:0 ep:1 wo:f oos:0

100: cs:SyncSource ro:Primary/Secondary ds:UpToDate/Inconsistent C r-----
    ns:12160 nr:0 dw:271748 dr:13349 al:11 bm:0 lo:0 pe:0 ua:0 ap:0 ep:1 wo:f oos:250112
	[>....................] sync'ed:  4.7% (250112/262100)K
	finish: 0:00:41 speed: 5,992 (4,100) K/sec
101: cs:SyncSource ro:Primary/Secondary ds:UpToDate/Inconsistent C r-----
    ns:12160 nr:0 dw:271748 dr:13349 al:11 bm:0 lo:0 pe:0 ua:0 ap:0 ep:1 wo:f oos:250112
	[>....................] sync'ed:  4.7% (250112/262100)K
	finish: 0:00:41 speed: 1,204,000 (900,000) K/sec
`
	for minor, want := range map[string]int{"100": 5992, "101": 1204000, "0": 0, "1": 0} {
		if got, err := resyncSpeed(proc, minor); got != want || (err != nil) != (want == 0) {
			t.Errorf("device %s: got %d and %v, want %d", minor, got, err, want)
		}
	}
}
