package acceptance

import (
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/tier"
)

var comparisonCases = []volumeCase{
	{"the monthly comparison finds damage", withoutRestart(func(v volumeLab, primary, spare string) {
		v.on(primary, "head -c 4096 /dev/urandom >/var/lib/redis/note; sync")
		block := v.on(primary, "debugfs -R 'bmap /var/lib/redis/note 0' /dev/ha/data 2>/dev/null")
		v.on(spare, "dd if=/dev/urandom of="+lab.DataDisk+" bs=4096 count=1 oflag=direct seek="+block)
		v.eventually(primary, "ha ready | grep 'not compared yet'")

		v.on(primary, "date --set '+31 days'")
		v.eventually(spare, "ha status | grep 'comparing the copies, [1-9][0-9]* %'")
		v.eventually(spare, "ha status | grep 'differ in 4 KiB'")
		v.eventually(primary, "ha ready | grep 'a comparison found 4 KiB'") // To the spare, that date lies in the future.
		v.on(primary, "date --set '-31 days'")

		output := v.on(spare, "ha volume verify data --repair --yes --wait 4m 2>&1 | tee /tmp/output; grep -q /var/lib/redis/note /tmp/output; grep -q ' %' /tmp/output")
		v.t.Log(output)
		v.on(spare, "ha volume verify data; ha ready | grep 'the copies were equal'")
	})},
	{"only one disk is enlarged", withoutRestart(func(v volumeLab, primary, spare string) {
		connections := v.connections()
		v.must(v.lab.ResizeDataDisk(v.t.Context(), primary, 512<<20))
		v.refuses(spare, "ha volume grow data", "enlarge that of "+spare)
		v.expectConnections(connections)
	})},
	{"the spare has another version", func(v volumeLab, primary, spare string) {
		v.on(spare, `sed -i '/^Package: redis-tools$/,/^$/s/^Version: .*/Version: 9:9.9/' /var/lib/dpkg/status`)
		v.eventually(primary, "ha ready | grep 'the package redis-tools is .* on "+primary+", and 9:9.9 on "+spare+"'")
	}},
}

func TestVolumeComparisons(t *testing.T) {
	tier.Release(t)
	newServingVolume(t, lab.Spec{Nodes: 3, Witness: true}).runCases(comparisonCases)
}
