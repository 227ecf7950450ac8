package host

import (
	"errors"
	"fmt"
	"os"
	"testing"
	"time"

	"linuxha/client"
)

func TestFormerCIBsShowAnEndedMaintenance(t *testing.T) {
	dir := t.TempDir() + "/"
	for i, v := range []struct {
		file   string
		epoch  int
		paused bool
	}{{"cib-5.raw", 700, false}, {"cib-98.raw", 10, true}, {"cib-99.raw", 11, false}, {"cib-0.raw", 12, true}, {"cib.xml", 13, true}} {
		text := fmt.Appendf(nil, `<cib epoch="%d"><configuration>
			<crm_config><cluster_property_set id="a"><nvpair id="b" name="maintenance-mode" value="%t"/></cluster_property_set></crm_config>
			<resources><primitive id="r" class="systemd" type="nginx"/></resources></configuration></cib>`, v.epoch, v.paused)
		if err := errors.Join(os.WriteFile(dir+v.file, text, 0o600), os.Chtimes(dir+v.file, time.Time{}, time.Unix(int64(i+1), 0))); err != nil {
			t.Fatal(err)
		}
	}
	for since, want := range map[uint64]uint64{10: 11, 12: 0, 13: 0} {
		got := storedActivity(dir+"cib.xml", client.HandoverRecord{Phase: "returning", SinceEpoch: since})
		if got != (client.ManagerActivity{Version: 13, Managed: want}) {
			t.Errorf("since %d: got %+v, want that it managed at %d", since, got, want)
		}
	}
}
