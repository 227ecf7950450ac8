// Package shop is the Compose project of the tests: nginx, an application with uploads, Redis with a named
// volume, and a migration that runs once. Its images are built from the machine's own files.
package shop

import (
	"context"
	"embed"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
)

//go:embed project
var project embed.FS

const (
	Directory = "/srv/shop"
	Address   = "10.77.1.100"
	// Password is in the project's .env, and must appear in no output of the cluster.
	Password = "s3cret-of-the-shop"
	// Compose is where scripts/test-deps puts version 2.
	Compose = "/opt/ha-lab-compose/bin/docker-compose"
)

// Need skips a test on a machine that cannot run the project.
func Need(t testing.TB) {
	t.Helper()
	labtest.NeedPrograms(t, "dockerd", "busybox", "docker-registry", "nginx", "redis-server", "mkfs.ext4", "curl", Compose)
}

// StartDocker is a script that runs Debian's Docker on a host, also at boot. Only vfs works on a lab's overlays.
const StartDocker = `mkdir -p /etc/docker /usr/local/lib/docker/cli-plugins
[ -e /etc/docker/daemon.json ] || echo '{"storage-driver": "vfs", "insecure-registries": ["` + lab.Registry + `"]}' >/etc/docker/daemon.json
rm -f /usr/local/bin/docker
ln -sf ` + Compose + ` /usr/local/lib/docker/cli-plugins/
systemctl enable -q containerd docker
systemctl start docker
`

// Write returns a script that writes the project, whose images are named after a registry. 'sh build REGISTRY SERVICE
// VERSION' in its directory then builds one.
func Write(registry, uploads string) string {
	script := fmt.Sprintf("mkdir -p %s; cd %[1]s\nprintf 'REGISTRY=%s\\nUPLOADS=%s\\nPASSWORD=%s\\n' >.env\n", Directory, registry, uploads, Password)
	files, _ := project.ReadDir("project") // They are embedded.
	for _, file := range files {
		text, _ := project.ReadFile("project/" + file.Name())
		script += fmt.Sprintf("cat >%s <<'END'\n%sEND\n", file.Name(), text)
	}
	return script + "cp build /root\nfor service in proxy db app; do sh build " + registry + " $service; done\n"
}

// Hosts are two nodes with Docker, a fence device and a shared disk, and a registry on the client.
type Hosts struct {
	T   testing.TB
	Lab *lab.Lab
}

// Up returns a cluster without services. host1 runs the project, with its uploads on the shared disk in /srv/disk.
func Up(t testing.TB, detection string) Hosts {
	t.Helper()
	Need(t)
	h := Hosts{t, labtest.UpWithSystemd(t, lab.Spec{Nodes: 2, Links: 1, DataDisk: 128})}
	t.Cleanup(h.explainFailure)
	h.Must(h.Lab.StartRegistry(t.Context(), ""))
	h.On("host2", StartDocker)
	h.On("host1", StartDocker+Write(lab.Registry, "/srv/disk/uploads")+`docker compose config --images | xargs -n1 docker push -q
`+MountDisk+"mkdir /srv/disk/uploads; docker compose up -d")
	invitation := h.On("host1", "ha init --name shop --link 10.77.1.1 --detection "+detection)
	h.On("host2", regexp.MustCompile(`ha join .*`).FindString(invitation))
	h.On("host1", AddFenceDevice)
	return h
}

// MountDisk is a script that formats the shared disk, and mounts it on /srv/disk.
const MountDisk = "mkdir /srv/disk; mkfs.ext4 -q " + lab.SharedDevice + "; mount " + lab.SharedDevice + " /srv/disk\n"

// AddFenceDevice is a script that lets a new cluster fence host1 and host2.
const AddFenceDevice = `ha wait host2 online
{ ha config show; echo 'fence_device "power" {
  agent = "fence_lab"
  hosts = ["host1", "host2"]
}'; } >/root/cluster.hcl; ha apply --yes /root/cluster.hcl; ha wait`

// Protect is the command for the project of Up.
const Protect = "ha protect " + Directory + " --address " + Address + " --data /srv/disk --check http://127.0.0.1:8080/ --yes"

// Must fails the test for an error.
func (h Hosts) Must(err error) {
	h.T.Helper()
	if err != nil {
		h.T.Fatal(err)
	}
}

// On runs a script on a host, in the project's directory if it has that, and returns its output.
func (h Hosts) On(host, script string) string {
	h.T.Helper()
	output, err := h.Try(host, script)
	if err != nil {
		h.T.Fatalf("%s# %s\n%s\n%v", host, script, output, err)
	}
	return output
}

// Try is On for a script that may fail.
func (h Hosts) Try(host, script string) (string, error) {
	const functions = `get() { curl -sf --noproxy '*' -m 3 "http://` + Address + `:8080/${1:-}"; }
pid() { docker inspect -f '{{.State.Pid}}' shop-$1-1; }
`
	// A test's own context has ended when its cleanups run.
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	stdout, stderr, err := h.Lab.Output(ctx, host, "sh", "-ec", functions+"! test -d "+Directory+" || cd "+Directory+"\n"+script)
	return strings.TrimSpace(stdout + stderr), err
}

// patience is how long any command or wait may take.
const patience = 3 * time.Minute

// Await repeats a script until it succeeds.
func (h Hosts) Await(host, script string) {
	h.T.Helper()
	labtest.Eventually(h.T, patience, host+"# "+script, func() bool {
		_, err := h.Try(host, script)
		if err != nil {
			time.Sleep(500 * time.Millisecond)
		}
		return err == nil
	})
}

// AwaitGreen waits until the client is served, and the cluster claims that a failover will work.
func (h Hosts) AwaitGreen() {
	h.T.Helper()
	h.Await(lab.Client, "get")
	for _, node := range h.Lab.Nodes() {
		h.Await(node, "ha "+labtest.Check+"; ha ready")
	}
}

// Roles returns the node that has the virtual IP, and the other one.
func (h Hosts) Roles() (holder, spare string) {
	h.T.Helper()
	h.Await(lab.Client, "get")
	if _, err := h.Try("host1", "ip address | grep -w "+Address); err == nil {
		return "host1", "host2"
	}
	return "host2", "host1"
}

func (h Hosts) explainFailure() {
	if !h.T.Failed() {
		return
	}
	for _, node := range h.Lab.Nodes() {
		output, _ := h.Try(node, "set +e; ha status; ha events --last 25; timeout 5 docker ps -a; ha resource logs shop -n 5")
		h.T.Logf("%s:\n%s", node, output)
	}
}
