package acceptance

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

const (
	kubernetesBin = "/opt/ha-lab-kubernetes/bin/"
	etcdProgram   = "/opt/ha-lab-patroni/usr/bin/etcd"
	etcdURL       = "http://10.77.1.254:2379"
)

// apiServerUnit runs what kubeadm would put into a static pod.
const apiServerUnit = `[Service]
WorkingDirectory=/etc/kubernetes/pki
ExecStart=` + kubernetesBin + `kube-apiserver --advertise-address ADDRESS --etcd-servers ` + etcdURL + ` \
  --authorization-mode Node,RBAC --client-ca-file ca.crt --tls-cert-file apiserver.crt --tls-private-key-file apiserver.key \
  --service-account-issuer https://kubernetes.default.svc --service-account-key-file sa.pub --service-account-signing-key-file sa.key \
  --service-cluster-ip-range 10.96.0.0/12
TimeoutStopSec=1
`

// installKubernetes has kubeadm create the files for the recipe's endpoint, and gives them to all hosts.
func installKubernetes(f filesLab) {
	const options = " --control-plane-endpoint 10.77.1.100:8443 --apiserver-advertise-address 10.77.1.1 --kubernetes-version 1.34.0"
	f.run("host1", kubernetesBin+"kubeadm init phase certs all"+options)
	f.run("host1", kubernetesBin+"kubeadm init phase kubeconfig super-admin"+options)
	archive := labtest.Shell(f.t, f.Lab, "host1", "tar -C /etc -cz kubernetes | base64 -w 0")
	for _, host := range []string{"host2", "host3", lab.Client} {
		_, err := shell(f.t.Context(), f.Lab, host, `echo "$1" | base64 -d | tar -C /etc -xz`, archive)
		f.must(err)
	}
	for i, host := range f.Nodes() {
		unit := strings.Replace(apiServerUnit, "ADDRESS", lab.Address(i+1, 1).String(), 1)
		f.must(f.WriteFile(f.t.Context(), host, "/etc/systemd/system/kube-apiserver.service", unit))
	}
	labtest.Serve(f.t, f.Lab, lab.Client, etcdProgram, "--data-dir", "/tmp/etcd", "--listen-client-urls", etcdURL, "--advertise-client-urls", etcdURL)
}

func TestKubernetesRecipe(t *testing.T) {
	tier.Release(t)
	Need(t, "haproxy")
	labtest.NeedPrograms(t, kubernetesBin+"kube-apiserver", kubernetesBin+"kubeadm", kubernetesBin+"kubectl", etcdProgram)
	f := filesLab{labtest.UpWithSystemd(t, lab.Spec{Nodes: 3, Links: 1}), t}
	Follow(t, f.Lab, "kubernetes.md")
	holders, err := f.WatchHolders(t.Context(), lab.ServiceTarget.Addr())
	f.must(err)
	defer holders.Stop()
	heldByAnother := func(than string) (holder string) {
		t.Helper()
		labtest.Eventually(t, patience, "one host other than "+than+" has the address", func() bool {
			holder = holders.Current()
			return slices.Contains(f.Nodes(), holder) && holder != than
		})
		return holder
	}
	const kubectl = "no_proxy='*' " + kubernetesBin + "kubectl --kubeconfig /etc/kubernetes/super-admin.conf --request-timeout 5s "
	written := 0
	writes := func() {
		t.Helper()
		written++
		name := fmt.Sprint("configmap write-", written)
		f.await(lab.Client, kubectl+"create "+name+" || "+kubectl+"get "+name)
	}

	t.Log("the address exists before any API server")
	heldByAnother("")
	f.run("host1", "ha status || true")
	installKubernetes(f)
	for _, host := range f.Nodes() {
		f.run(host, "systemctl start kube-apiserver")
		f.await(host, "curl -ksf https://127.0.0.1:6443/readyz")
		writes()
	}
	f.await("host1", filesSettled)
	f.run("host1", "ha status; ha ready")

	t.Log("the holder's API server hangs")
	holder := heldByAnother("")
	f.run(holder, "systemctl kill --signal STOP kube-apiserver")
	for range 6 {
		writes()
	}
	f.await("host1", filesSettled)
	f.run(holder, holdsAddress+"; systemctl kill --signal CONT kube-apiserver")

	t.Log("HAProxy hangs")
	f.run(holder, "systemctl kill --signal STOP haproxy")
	former := holder
	holder = heldByAnother(holder)
	writes()
	f.run(former, "systemctl kill --signal KILL haproxy") // its recovery is tested with the other recipes
	f.await("host1", filesSettled)

	t.Log("a power cut")
	f.must(f.Crash(holder))
	heldByAnother(holder)
	writes()
	f.await(lab.Client, fmt.Sprintf("[ $(%s get configmaps | grep -c write-) = %d ]", kubectl, written))
}
