package acceptance

import (
	"strconv"
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// application is Redis as application.md sets it up.
type application struct {
	*trial
	stored int
}

func followApplication(t *testing.T, l *lab.Lab, sections ...string) *application {
	a := &application{trial: &trial{t: t, lab: l, Service: Service{Logs: []string{"/var/log/redis/redis-server.log"}}}}
	Follow(t, l, "application.md", sections...)
	a.until("host1", "ha ready && ha "+labtest.Check)
	a.serves()
	return a
}

// until repeats commands until they succeed.
func (a *application) until(host, commands string) {
	a.t.Helper()
	defer a.explainFailure()
	a.await(commands, func() error {
		output, err := shell(a.t.Context(), a.lab, host, commands)
		if err == nil {
			a.t.Log(output)
		}
		return err
	})
}

// serves stores one more number, and expects all of them.
func (a *application) serves() {
	const redis = "REDISCLI_AUTH=APP-PASSWORD timeout 10 redis-cli -e -h 10.77.1.100 "
	a.stored++
	n := strconv.Itoa(a.stored)
	a.until(lab.Client, redis+"sadd numbers "+n)
	if got := labtest.Shell(a.t, a.lab, lab.Client, redis+"scard numbers"); got != n {
		a.t.Fatalf("%s of %s acknowledged numbers are stored", got, n)
	}
}

func (a *application) places() (holder, spare string) {
	if labtest.Shell(a.t, a.lab, "host1", "ip address show to 10.77.1.100") == "" {
		return "host2", "host1"
	}
	return "host1", "host2"
}

func (a *application) survivesCrash() {
	holder, spare := a.places()
	a.until(spare, "ha ready && ha "+labtest.Check)
	if err := a.crash(holder); err != nil {
		a.t.Fatal(err)
	}
	a.serves()
}

func TestSharedDiskApplication(t *testing.T) {
	tier.Release(t)
	Need(t, "redis-server", "resource-agents", "psmisc")
	l := labtest.UpWithSystemd(t, lab.Spec{Nodes: 2, Links: 1, DataDisk: 64})
	a := followApplication(t, l, "The cluster", "The application", "A shared disk")
	labtest.Shell(t, l, "host1", "ha resource move --wait 2m redis-server")
	a.serves()
	a.survivesCrash()
}

// nfsServer makes the client the file server.
const nfsServer = `
mkfs.ext4 -q -E nodiscard /dev/ubdb
mount /dev/ubdb /mnt
install -d -m 750 -o redis -g redis /mnt/redis
modprobe nfsd
mountpoint -q /proc/fs/nfsd || mount -t nfsd nfsd /proc/fs/nfsd
exportfs -o rw,sync,fsid=0,no_subtree_check 10.77.1.0/24:/mnt
rpc.mountd --no-nfs-version 3
rpc.nfsd --no-nfs-version 3 --lease-time 10 --grace-time 10 4`

func TestNFSApplication(t *testing.T) {
	tier.Release(t)
	Need(t, "redis-server", "resource-agents", "psmisc", "nfs-kernel-server")
	l := labtest.Up(t, lab.Spec{Nodes: 2, Links: 1, Kernel: labtest.Kernel(t), KernelClient: true})
	labtest.Shell(t, l, lab.Client, nfsServer)
	a := followApplication(t, l, "The cluster", "The application", "NFS")
	holder, spare := a.places()
	a.until(holder, "ha ready | grep '  passed: .*data'")
	a.until(spare, "umount /var/lib/redis")
	a.until(holder, "! ha ready && ha status | grep '/var/lib/redis is not on shared storage'")
	a.until(spare, "mount /var/lib/redis")
	a.survivesCrash()
}

func TestDRBDApplication(t *testing.T) {
	tier.Release(t)
	a := followApplication(t, onDRBD(t, lab.Spec{}, "redis-server"), "The application", "DRBD")
	holder, spare := a.places()
	a.until(holder, "ha ready | grep 'an earlier resource provides /dev/drbd0'")
	a.until(spare, "drbdadm detach r0")
	a.until(holder, "ha check | grep 'no usable second copy' && ! ha ready")
	if _, err := shell(t.Context(), a.lab, holder, "ha node standby --if-safe "+holder); err == nil {
		t.Fatal("the node with the only disk may go into standby")
	}
	a.serves()
	a.until(spare, "drbdadm attach r0")
	a.survivesCrash()
}
