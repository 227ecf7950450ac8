package acceptance

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

const (
	blockESP = "tc qdisc replace dev link2 clsact; tc filter add dev link2 ingress priority 1 protocol ip u32 match ip protocol 50 0xff action drop"
	admitESP = "tc filter delete dev link2 ingress"

	// blockOnlyFullESP replaces blockESP. It drops the packets of 1472 to 1535 bytes without ICMP, like a
	// tunnel that only clamps TCP's MSS.
	blockOnlyFullESP = "tc filter add dev link2 ingress priority 2 protocol ip u32 match ip protocol 50 0xff match u16 0x05c0 0xffc0 at 2 action drop; " +
		"tc filter delete dev link2 ingress priority 1"
	fullESPIsLost = "ESP (IP protocol 50) passes from host1 to host2, but not at the MTU of 1500 bytes"

	// narrowRouter makes a host a router to host2 that reports its smaller MTU by ICMP.
	narrowRouter = `cd /proc/sys/net/ipv4; echo 1 >ip_forward; echo 0 >conf/all/send_redirects; echo 0 >conf/link2/send_redirects
		ip route add 10.77.2.2 dev link2 mtu lock 1400`

	// flushIPsec is what IKE daemons do when they start or stop.
	flushIPsec = "ip xfrm state flush; ip xfrm policy flush"
	hasNoGate  = "! tc filter show dev link2 egress | grep ha:clear"

	listKeys = `ip xfrm state | grep -o 'spi 0x[0-9a-f]*' | sort`

	// logDRBDCommands records the command lines that the kernel's DRBD gets from drbdsetup and drbdadm.
	logDRBDCommands = `cd /lib/drbd; mkdir real; mv drbdsetup-84 real
		printf '#!/bin/sh\necho "$@" >>/run/drbd-commands\nexec /lib/drbd/real/drbdsetup-84 "$@"\n' >drbdsetup-84; chmod +x drbdsetup-84`
)

var clearVolumeConfig = strings.Replace(volumeConfig, "  link ", "  encryption = \"none\"\n  link ", 1)

// eavesdropper appends a byte to /run/readable for each frame on the replication's link that has the name of
// the client's key, which is in each block that Redis appends. It also notes ESP, in /run/esp.
const eavesdropper = `
import socket
ALL_PROTOCOLS, SO_RCVBUFFORCE, ESP = 3, 33, 50
tap = socket.socket(socket.AF_PACKET, socket.SOCK_RAW)
tap.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, 16 << 20)
tap.bind(("link2", ALL_PROTOCOLS))
readable, esp, count = open("/run/readable", "ab", 0), open("/run/esp", "ab", 0), 0
while True:
    frame = tap.recv(1 << 17)
    if b"numbers" in frame: readable.write(b"x")
    if frame[20 if frame[14] >> 4 == 6 else 23] == ESP:
        count += 1
        if count % 10 == 0: esp.write(b"x")
`

// tap starts the eavesdropper on a host, which must not reboot. It sees both directions.
func (v *volumeLab) tap(host string) {
	v.tapped = host
	v.on(host, "systemd-run python3 -c '"+eavesdropper+"'")
	v.eventually(host, "test -e /run/esp")
}

// takeCapture reports what the eavesdropper has seen since the last call.
func (v volumeLab) takeCapture() (hasBlock, hasESP bool) {
	seen := v.on(v.tapped, "find /run/readable /run/esp -size +0; truncate --size 0 /run/readable /run/esp")
	return strings.Contains(seen, "readable"), strings.Contains(seen, "esp")
}

// expectSecret fails if a written block was readable since the last look at the capture.
func (v volumeLab) expectSecret(after string) {
	v.t.Helper()
	v.awaitWrites()
	if hasBlock, hasESP := v.takeCapture(); hasBlock || !hasESP {
		v.t.Fatalf("after %s: a block is readable: %v; there is ESP: %v", after, hasBlock, hasESP)
	}
	v.t.Logf("nothing is readable after %s", after)
}

// expectClear also shows that the capture can find a block.
func (v volumeLab) expectClear() {
	v.t.Helper()
	labtest.Eventually(v.t, volumePatience, "the capture has a written block", func() bool {
		time.Sleep(time.Second)
		hasBlock, _ := v.takeCapture()
		return hasBlock
	})
}

// awaitEncryption discards what was captured before.
func (v volumeLab) awaitEncryption(isEncrypted bool) {
	v.t.Helper()
	v.await("the encryption has changed", func(_ *client.Status, x client.Volume) bool { return x.Encrypted == isEncrypted })
	v.takeCapture()
}

// awaitOneKeyEachWay waits until neither host accepts a key with which the other no longer sends.
func (v volumeLab) awaitOneKeyEachWay() {
	v.t.Helper()
	labtest.Eventually(v.t, volumePatience, "both hosts have the same two keys", func() bool {
		time.Sleep(time.Second)
		keys := v.on("host1", listKeys)
		return strings.Count(keys, "spi") == 2 && keys == v.on("host2", listKeys)
	})
}

// connections returns how often DRBD has connected on host1.
func (v volumeLab) connections() int {
	console, err := os.ReadFile(v.lab.Console("host1"))
	v.must(err)
	return strings.Count(string(console), "Handshake successful")
}

func (v volumeLab) expectConnections(want int) {
	v.t.Helper()
	if got := v.connections(); got != want || got == 0 {
		v.t.Fatalf("DRBD has connected %d times, and earlier %d times", got, want)
	}
}

func TestVolumeEncryptionOfANewVolume(t *testing.T) {
	tier.Release(t)
	Need(t, "python3")
	v := newBlankVolume(t)
	v.tap("host1")

	v.on("host2", blockESP)
	v.refuses("host1", "ha volume create data --yes", "ESP (IP protocol 50) does not pass from host1 to host2")
	v.on("host2", blockOnlyFullESP)
	v.refuses("host1", "ha volume create data --yes", fullESPIsLost)
	v.expect("host1", "wipefs "+lab.DataDisk, "")
	v.on("host2", admitESP+"\n"+logDRBDCommands)

	// A smaller MTU does no harm if the hosts can discover it.
	v.on("host3", narrowRouter)
	v.on("host1", "ip route add 10.77.2.2 via 10.77.2.3")
	v.create()
	v.expectSecret("the creation")
	v.on("host1", "ip route get 10.77.2.2 | grep 'mtu 1400'; ip route delete 10.77.2.2")
	v.on("host1", "ha status | grep 'mirrored on host1 and host2, encrypted'")

	v.eventually("host1", "systemctl is-enabled drbd-graceful-down.service | grep masked")

	secret := v.on("host2", `drbdsetup show ha-data | sed -n 's/.*shared-secret.*"\(.*\)".*/\1/p'`)
	commands := v.on("host2", "cat /run/drbd-commands; mv /lib/drbd/real/drbdsetup-84 /lib/drbd; sync")
	if secret == "" || strings.Contains(commands, secret) || !strings.Contains(commands, "attach") {
		t.Fatalf("the secret is %q, and the command lines were:\n%s", secret, commands)
	}

	connections := v.connections()
	renewsKeys := func(command string) {
		t.Helper()
		v.on("host1", listKeys+" >/run/keys; "+command)
		v.eventually("host1", listKeys+" | grep -vxFf /run/keys")
		v.awaitOneKeyEachWay()
		v.expectSecret(command)
	}
	renewsKeys("systemctl kill --kill-whom=main --signal=KILL ha")
	v.awaitMirror()
	v.on("host2", listKeys+" >/run/keys")
	renewsKeys("ha keys rotate --revoke-ca")
	for _, host := range []string{"host1", "host2"} {
		v.eventually(host, "! "+listKeys+" | grep -xFf /run/keys")
	}

	v.apply(clearVolumeConfig)
	v.awaitEncryption(false)
	v.expectClear()
	v.eventually("host1", hasNoGate)
	v.eventually("host2", hasNoGate)
	v.apply(volumeConfig)
	v.awaitEncryption(true)
	v.expectSecret("the option was removed again")
	v.expectConnections(connections)

	// A host that boots has neither rules nor keys, and must not fall back although ESP is now blocked.
	v.on("host1", blockESP)
	v.must(v.lab.Crash("host2"))
	v.awaitSingleCopy("host2")
	v.restore()
	v.eventually("host2", "grep cs:WFConnection /proc/drbd")
	v.eventually("host1", "ha status | grep 'TCP port 7800 and ESP'")
	v.eventually("host1", "ha status | grep 'cannot replicate with encryption: ESP (IP protocol 50) does not pass from host2 to host1'")
	labtest.Holds(t, 15*time.Second, "the nodes do not connect without ESP", func() bool {
		time.Sleep(time.Second)
		return v.connections() == connections
	})
	v.on("host1", admitESP)
	v.awaitMirror()
	v.expectSecret("a boot behind a firewall")
	v.eventually("host1", "! ha status | grep ESP")

	v.on("host2", flushIPsec)
	v.eventually("host2", "test $(ip xfrm policy | grep -c tmpl) = 4")
	v.awaitMirror()
	v.expectSecret("another program has flushed the spare's IPsec")

	// DRBD keeps its addresses until it connects again.
	v.on("host1", "ha link change 2 --yes host1=fd00:77:0:2::1 host2=fd00:77:0:2::2 host3=fd00:77:0:2::3 || test $? = 3")
	renewsKeys("systemctl reload ha")
	v.cutReplication("host2")
	v.awaitSingleCopy("host2")
	v.restore()
	v.awaitMirror()
	v.on("host1", "drbdsetup show ha-data | grep fd00:77:0:2::2")
	v.expectSecret("a change to IPv6")
	renewsKeys("systemctl reload ha")
	v.eventually("host1", "! ha status | grep ESP")

	// The primary writes alone only after drbdsetup has found the connection by its addresses, and ended it.
	v.cutReplication("host2")
	v.awaitSingleCopy("host2")
}

func TestVolumeEncryptionOnThePrimary(t *testing.T) {
	tier.Release(t)
	Need(t, "python3")
	v := newBlankVolume(t)
	v.tap("host2")
	v.create()
	v.awaitMirror()
	v.expectSecret("the creation")

	// Both hosts lose their policies, so DRBD could go on in clear. The witness alone can fence neither.
	withFrozenDaemons := func(script string) {
		t.Helper()
		for _, host := range []string{"host1", "host2"} {
			v.on(host, "systemctl kill --kill-whom=main --signal=STOP ha")
		}
		v.on("host1", script)
		v.on("host2", script+"; sleep 3; test -z \"$(ip xfrm policy)\"")
		for _, host := range []string{"host1", "host2"} {
			v.on(host, "systemctl kill --kill-whom=main --signal=CONT ha")
		}
		v.eventually("host1", "test $(ip xfrm policy | grep -c tmpl) = 4")
		v.awaitWrites()
		v.awaitMirror()
	}
	withFrozenDaemons(flushIPsec)
	v.expectSecret("another program has flushed IPsec")

	// Without the gate, the same flush leaks. The daemon restores the gate too.
	withFrozenDaemons("tc filter delete dev link2 egress; " + flushIPsec)
	v.expectClear()
	v.eventually("host1", "tc filter show dev link2 egress | grep ha:clear")

	v.on("host1", "ip link add odd type dummy")
	v.eventually("host1", "tc filter delete dev odd egress; tc filter add dev odd egress priority 1 matchall action pass")
	v.eventually("host1", "ha status | grep 'host1 cannot block the clear packets of data: interface odd'")
	v.on("host1", "ip link delete odd")
	v.eventually("host1", "! ha status | grep 'clear packets'")

	// The primary has the only current copy, so it serves again after its boot, and begins with a resync.
	v.cutReplication("host2")
	v.awaitSingleCopy("host2")
	v.takeCapture()
	checkBoot := v.withoutReboot("host2")
	v.must(v.lab.Crash("host1"))
	v.restore()
	v.awaitWrites()
	v.awaitPrimary("host1")
	v.awaitMirror()
	checkBoot()
	v.expectSecret("a boot of the only current copy")

	// Now the service fails over, and comes back.
	v.must(v.lab.Crash("host1"))
	v.awaitFailover("host2")
	v.restore()
	v.awaitMirror()
	v.on("host1", "ha resource move --wait 4m cache host1")
	v.awaitFailover("host1")
	v.awaitMirror()
	v.expectSecret("a boot of the primary")

	// The crashes have left closed sockets on host2, which must not keep the port for ever.
	t.Log(v.on("host2", "ss --tcp --numeric --options --extended | grep :7800"))
	v.apply("")
	v.on("host1", "ha wait; ha volume forget data --yes")
	for _, host := range []string{"host1", "host2"} {
		v.eventually(host, hasNoGate+" && test -z \"$(ip xfrm policy; ip xfrm state)\"")
	}
}

func TestVolumeEncryptionAfterAnUpgrade(t *testing.T) {
	tier.Release(t)
	Need(t, "drbd-utils", "dmsetup", "udev", "redis-server", "python3")
	const lastClearRelease, itsCommit = "0.8.0", "d1f58fa8"
	old := filepath.Join(labtest.BuildRelease(t, lastClearRelease, itsCommit), "old")
	v := newBareHosts(t, lab.Spec{Nodes: 3, Witness: true, Links: 2})
	old = labtest.Share(t, v.lab, old)
	for _, node := range v.lab.Nodes() {
		v.on(node, "mkdir /opt/new; mv /usr/sbin/ha /opt/new; cp "+old+" /usr/sbin/ha")
	}
	v.form(volumeConfig)
	v.tap("host1")
	v.create()
	v.expectClear()
	const showOptions = `drbdsetup show ha-data | grep -v 'disk.*"/dev/'` // The path changes with device-mapper.
	connections, options := v.connections(), v.on("host2", showOptions)

	v.on("host1", "/opt/new/ha upgrade check | grep '10 minutes after the last node is upgraded, the replication of data becomes encrypted'")
	v.on("host2", blockESP)
	for _, node := range []string{"host2", "host1", "host3"} {
		v.on(node, "mv /opt/new/ha /usr/sbin/ha; systemctl reload ha; ha upgrade wait --timeout 4m")
	}
	v.eventually("host1", "ha events | grep 'every node knows format' | grep -v 'format 19'")
	labtest.Holds(t, 10*time.Second, "the nodes wait before they try ESP", func() bool {
		time.Sleep(time.Second)
		return v.on("host1", "ip xfrm state") == ""
	})

	for _, node := range []string{"host1", "host2"} {
		v.on(node, "date --set '+10 minutes'")
	}
	v.eventually("host1", `ha status | grep 'data is not encrypted: ESP (IP protocol 50) does not pass from host1 to host2'`)
	v.takeCapture()
	v.expectClear()

	v.on("host2", blockOnlyFullESP)
	v.eventually("host1", "ha status | grep 'data is not encrypted: "+fullESPIsLost+"'")
	v.takeCapture()
	v.expectClear()

	v.on("host2", admitESP)
	v.awaitEncryption(true)
	v.expectSecret("the upgrade")
	v.eventually("host1", "! ha status | grep ESP")
	v.expectConnections(connections)

	// The restart attaches the copy of 0.8 through device-mapper.
	v.refuses("host2", "ha volume snapshot data -- true", "ha node standby host2 && ha node online host2")

	// The request that the daemon sends to DRBD has the same effect as that of drbdadm.
	v.on("host1", "ha node standby --wait 4m host2")
	v.awaitSingleCopy("host2")
	v.on("host1", "ha node online host2")
	v.awaitMirror()
	v.expect("host2", showOptions, options)
	v.expectSecret("a new connection")
	v.on("host2", "ha volume snapshot data -- test -d var/lib/redis")
}
