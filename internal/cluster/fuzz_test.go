package cluster

import "testing"

// FuzzFenceTexts: neither a device's parameters nor its output crash their parsers.
func FuzzFenceTexts(f *testing.F) {
	for _, seed := range []string{"alpha:1;beta:2,3", `a\ b=1 c:"2"`, "1,alpha\n2,beta,on\n", "alpha:5s;beta:0", "10.0.0.1/24"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		ParseFenceList(text)
		ParseAddress(text)
		for _, name := range []string{"pcmk_host_map", "pcmk_host_list", "pcmk_delay_base", "pcmk_delay_max", "pcmk_action_limit", "pcmk_reboot_timeout"} {
			if d, err := ParseFenceDevice([]NVPair{{Name: name, Value: text}}); d == nil && err == nil {
				t.Errorf("%s = %q gives neither a device nor an error", name, text)
			}
		}
	})
}
