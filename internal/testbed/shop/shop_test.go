package shop_test

import (
	"os"
	"strings"
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/shop"
	"linuxha/internal/testbed/tier"
)

func TestMain(m *testing.M) { os.Exit(labtest.Run(m)) }

const (
	write   = "get cgi-bin/row?$1; get cgi-bin/upload?$1"
	hasData = "get cgi-bin/rows | grep -w $1; get cgi-bin/uploads | grep -w $1"
)

func TestComposeProjectByOneCommand(t *testing.T) {
	tier.CI(t)
	h := shop.Up(t, "normal")
	h.On(lab.Client, "set early; get() { curl -sf --noproxy '*' 10.77.1.1:8080/$1; }; "+write)
	t.Log(h.On("host1", shop.Protect))
	h.On(lab.Client, "set before; "+write)
	h.Await("host2", "ha ready")

	h.Must(h.Lab.Crash("host1"))
	h.Await(lab.Client, "set after; "+write)
	h.Await("host1", "ha ready; test -z \"$(docker ps -aq)\"")
	h.On("host2", "ha resource move shop host1")
	h.Await("host1", "get; ip address | grep -w "+shop.Address)
	h.On(lab.Client, "for word in early before after; do set $word; "+hasData+"; done")
}

// oldUnit is how people run a project without a cluster.
const oldUnit = `printf '[Unit]\nAfter=docker.service\n[Service]\nType=oneshot\nRemainAfterExit=yes\nWorkingDirectory=/srv/shop
ExecStart=/usr/bin/docker compose up -d\nExecStop=/usr/bin/docker compose down\n[Install]\nWantedBy=multi-user.target\n' >/etc/systemd/system/shop.service
systemctl enable -q shop
`

// movePlugins returns a script that changes the suffix of the directories in which Docker finds Compose.
func movePlugins(from, to string) string {
	return "for d in /usr/local/lib /usr/libexec; do d=$d/docker/cli-plugins; ! test -d $d" + from + " || mv $d" + from + " $d" + to + "; done"
}

func TestComposeRefusalsAndLeaving(t *testing.T) {
	tier.Release(t)
	h := shop.Up(t, "patient")
	h.On("host2", oldUnit)
	h.On("host1", oldUnit+"systemctl start shop")
	const other = `mkdir -p /srv/other; cd /srv/other; docker tag ` + lab.Registry + `/shop-app:1 local:1
project() { printf 'services:\n  a:\n    image: local:1\n    command: [sh, /serve]\n    ports: ["81:8080"]\n    %b\n' "$1" >compose.yaml; docker compose up -d; }
`
	const protectOther = "ha protect /srv/other --address 10.77.1.101 --yes"
	for _, c := range []struct{ prepare, command, want string }{
		{"", "ha protect shop --address 10.77.1.100 --check true --yes", "ha protect DIRECTORY"},
		{"", "ha protect /srv/shop/compose.yaml --address 10.77.1.100 --yes", "the volumes shop_rows, which only host1 has"},
		{"", "ha protect . --address 10.77.1.100 --data /srv/disk/uploads --yes", "could read the volume shop_rows"},
		{"", protectOther, "no node runs a Compose project in /srv/other"},
		{"project 'volumes: [/cache]'", protectOther, `"a:/cache" cannot follow the project to another node: it is an anonymous volume`},
		{`project 'volumes: ["rows:/x"]\nvolumes: {rows: {name: shop_rows, external: true}}'`, protectOther, "it is shared with the container shop-db-1"},
		{`export WORD=` + shop.Password + `; project 'environment: {A: "${WORD}"}'`, protectOther, "has another value of A"},
		{`echo '` + shop.Password + `!=' >.env`, protectOther, "the Compose project is invalid"},
		{"docker compose --env-file /dev/null down; rm .env; " + movePlugins("", ".away"), protectOther, "Compose 1 (docker-compose) is not supported"},
	} {
		if c.prepare != "" {
			h.On("host1", other+c.prepare)
		}
		output, err := h.Try("host1", c.command)
		if err == nil || !strings.Contains(output, c.want) || strings.Contains(output, shop.Password) {
			t.Errorf("after %s: %s\n%s\nwant a refusal with %q", c.prepare, c.command, output, c.want)
		}
	}
	h.On("host1", movePlugins(".away", ""))
	// An engine that leaves a swarm forgets the names of its running containers, so the spare joins it.
	h.On("host2", "docker swarm init --advertise-addr 10.77.1.2")
	if output, err := h.Try("host1", shop.Protect); err == nil || !strings.Contains(output, "on host2: the Docker engine is in Swarm mode") {
		t.Errorf("%s\nwant a refusal of Swarm mode", output)
	}
	h.On("host2", "docker swarm leave --force")
	h.On("host1", "test -z \"$(ha config show | grep resource)\"; test ! -L /var/lib/docker/volumes/shop_rows/_data")

	t.Log("without data, nothing restarts, and the unit is replaced until the project leaves")
	before := h.On("host1", "pid db")
	t.Log(h.On("host1", "ha protect /srv/shop --address 10.77.1.100 --no-data --yes; ha protect shop --yes; ha status"))
	h.On("host2", "test $(systemctl is-enabled shop) = disabled; ! systemctl start shop")
	h.On("host1", "test $(systemctl is-enabled shop) = disabled; ha resource logs shop | grep 'shop-app-1 | version one starts'")
	const isLocked = "docker network ls -q --filter label=linux-ha.locked-project | grep ."
	h.Await("host2", isLocked)
	t.Log(h.On("host2", "ha unprotect shop --yes"))
	h.Await("host2", "! "+isLocked)
	h.On("host1", "systemctl is-enabled shop; docker inspect -f '{{.HostConfig.RestartPolicy.Name}}' shop-db-1 | grep -x always")
	if after := h.On("host1", "pid db"); after != before {
		t.Errorf("the database had the process %s, and now has %s", before, after)
	}

	t.Log("a command that is killed during the copy loses nothing, and its repetition continues")
	h.On(lab.Client, "curl -sf --noproxy '*' 10.77.1.1:8080/cgi-bin/row?early")
	h.On("host1", shop.Protect+" >/run/out & until grep -q Stopping /run/out; do sleep 0.05; done; sleep 0.3; kill -9 $!")
	h.Await("host1", "curl -sf --noproxy '*' 127.0.0.1:8080/; test -L /var/lib/docker/volumes/shop_rows/_data; "+shop.Protect)
	h.On(lab.Client, "get cgi-bin/rows | grep early")
	t.Log(h.On("host1", "ha unprotect /srv/shop --yes"))
	h.On("host1", "findmnt /srv/disk; curl -sf --noproxy '*' 127.0.0.1:8080/cgi-bin/rows | grep early")
	h.On("host1", "docker inspect -f '{{.HostConfig.RestartPolicy.Name}}' shop-db-1 | grep -x no")
}

// Docker's proxy accepts connections before the container does, and an external network cannot be locked.
func TestComposeSlowServerOnAnExternalNetwork(t *testing.T) {
	tier.Release(t)
	h := shop.Up(t, "patient")
	const inProject = "cd /srv/slow\n"
	h.On("host2", "docker network create front")
	h.On("host1", `docker compose down; docker network create front; mkdir /srv/slow; cd /srv/slow
cat >compose.yaml <<END
services:
  db:
    image: `+lab.Registry+`/shop-db:1
    command: [sh, -c, "sleep 6; exec redis-server --protected-mode no"]
    restart: always
    ports: ["6379:6379", "5005:5005"]
    networks: [front]
networks: {front: {external: true}}
END
docker compose up -d`)
	h.Await("host1", "redis-cli ping | grep PONG")
	h.On("host1", "ha protect /srv/slow --address "+shop.Address+" --no-data --yes")
	h.On("host1", "ha config show | grep -w 6379; test -z \"$(ha config show | grep -w 5005)\"")

	t.Log("Compose starts nothing on the spare, also after a prune")
	const isLocked = "docker ps -aq --filter label=linux-ha.locked-project | grep ."
	h.Await("host2", isLocked)
	h.On("host2", "docker container prune -f")
	h.Await("host2", isLocked)
	h.On("host2", inProject+`systemctl kill --kill-who main -s STOP ha; docker compose down
docker compose up -d || true; started=$(docker ps -q); systemctl kill --kill-who main -s CONT ha; test -z "$started"`)

	t.Log("a move ends only when the server answers")
	h.Await("host1", "ha ready")
	h.On("host1", "ha resource move slow host2; redis-cli -h "+shop.Address+" ping | grep PONG")

	t.Log("a restarted container is down until it listens")
	h.On("host2", "docker kill slow-db-1")
	h.Await("host2", "ha status | grep 'slow is down'")
	h.Await("host2", "ha status | grep 'All services are up'")
	h.On("host2", "redis-cli ping | grep PONG")

	t.Log("an accepted start substitutes the former image for one that only the other node has")
	h.On("host2", inProject+"docker commit slow-db-1 built:1; sed -i 's/image:.*/image: built:1/' compose.yaml; docker compose up -d; ha files push slow --yes")
	h.Await("host2", "ha status | grep 'lacks the image built:1'")
	h.On("host2", "ha resource stop slow; ha node standby host2")
	h.Try("host1", "timeout 10 ha resource start slow")
	h.Await("host1", "ha events | grep -e --accept-changes")
	h.On("host1", "ha resource cleanup slow --accept-changes")
	h.Await("host1", "redis-cli -h "+shop.Address+" ping | grep PONG; ha events | grep 'slow has been updated on host1'")
	h.On("host1", "ha node online host2")

	h.Await("host2", isLocked)
	h.On("host1", "ha unprotect slow --yes")
	h.Await("host2", "! "+isLocked)
}
