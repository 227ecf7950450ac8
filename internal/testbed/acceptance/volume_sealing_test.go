package acceptance

import (
	"slices"
	"strings"
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/tier"
)

// This file has the faults of a volume with promote_after = "sealing".

func withSealing(config string) string {
	return strings.Replace(config, "  link ", "  promote_after = \"sealing\"\n  link ", 1)
}

// directWriters write to each host's own address, which no gate closes. A former primary must
// acknowledge none of their writes beside its successor.
const directWriters = `for host in 1 2; do
		(for n in $(seq 1000000); do
			if [ "$(timeout 3 redis-cli -h 10.77.1.$host sadd numbers $host-$n)" = 1 ]; then echo $host-$n >>/tmp/acknowledged-directly; fi
			sleep 0.2
		done) >/dev/null 2>&1 &
	done`

func newSealedVolume(t *testing.T) volumeLab {
	v := newVolumeLab(t, advisedSetup, withSealing(checkedVolumeConfig))
	v.create()
	v.on(lab.Client, directWriters)
	v.eventually(lab.Client, "test -s /tmp/acknowledged-directly")
	return v
}

// revoking fails a fault after which the volume has waited for the primary's watchdog.
func revoking(fault func(v volumeLab, primary string)) volumeStep {
	return func(v volumeLab, primary, spare string) {
		const count = "ha events --last 1000 | grep -c 'data is revoked from' || true"
		before, boot := v.on(spare, count), v.on(primary, readBoot)
		fault(v, primary)
		v.awaitFailover(spare)
		if v.on(spare, count) == before {
			v.t.Error("the volume was not revoked")
		}
		_ = v.lab.Resume(primary) // It fails for a host that is not paused.
		v.restore()
		v.awaitMirror()
		if v.on(primary, readBoot) == boot {
			v.t.Errorf("%s has rejoined without a reboot", primary)
		}
	}
}

var revokingFaults = []volumeCase{
	{"revoked after a power cut", revoking(func(v volumeLab, primary string) { v.must(v.lab.Crash(primary)) })},
	{"revoked while DRBD is connected", revoking(func(v volumeLab, primary string) {
		v.on(primary, "systemctl kill --kill-whom=main --signal=STOP ha")
	})},
	{"revoked while the clients reach it", revoking(func(v volumeLab, primary string) {
		v.on(primary, "for peer in 1 2 3; do ip route add blackhole 10.77.1.$peer; ip route add blackhole 10.77.2.$peer; done")
	})},
	{"revoked in a pause", revoking(func(v volumeLab, primary string) { v.must(v.lab.Pause(primary)) })},
}

func TestVolumeFaultsWithSealing(t *testing.T) {
	tier.Release(t)
	newSealedVolume(t).runCases(slices.Concat(revokingFaults, volumeFaults, witnessedVolumeFaults))
}

func TestVolumeRandomFaultsWithSealing(t *testing.T) {
	tier.Release(t)
	newSealedVolume(t).runCases(randomVolumeFaults(t, slices.Concat(revokingFaults, volumeFaults, witnessedVolumeFaults)))
}
