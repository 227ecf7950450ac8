package faults_test

import (
	"time"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/shop"
)

// composeRow is a fault of a Compose project. play must repair it.
type composeRow struct {
	name      string
	detection time.Duration // if the manual allows more than the dead time
	play      func(composeTrial)
}

// publish builds a version of the application on the host that has the script, and pushes it.
func (c composeTrial) publish(version string) {
	const image = lab.Registry + "/shop-app:1"
	c.On("host1", "sh /root/build "+lab.Registry+"/next app "+version+"\nformer=$(docker images -q "+image+")\n"+
		"docker tag "+lab.Registry+"/next/shop-app:1 "+image+"; docker push -q "+image+"\n"+
		"docker rmi "+lab.Registry+"/next/shop-app:1 "+image+"; test -z $former || docker tag $former "+image)
}

const (
	updateProject = "docker compose pull -q && docker compose up -d"
	// Since Docker 23, a prune keeps named volumes without -a, which earlier versions do not know.
	pruneVolumes = "docker volume prune -af || docker volume prune -f"
	isLocked     = "docker network ls -q --filter label=linux-ha.locked-project | grep ."
	hasNoPolicy  = "! docker inspect -f '{{.HostConfig.RestartPolicy.Name}}' $(docker ps -aq) | grep -vx no"
)

var composeFaults = []composeRow{
	// The hosts.
	{name: "power-cut-and-move-back", play: func(c composeTrial) {
		c.Must(c.Lab.Crash(c.holder))
		c.serves(c.spare, "one")
		c.AwaitGreen()
		c.holder, c.spare = c.spare, c.holder
		c.move()
	}},
	{name: "power-cut-with-a-restart-policy", play: func(c composeTrial) {
		c.On(c.holder, "systemctl kill --kill-who main -s STOP ha; docker update --restart always $(docker ps -q); sync")
		c.Must(c.Lab.Crash(c.holder))
		c.serves(c.spare, "one")
		c.holder = c.spare
		c.keeps("db", func() {
			c.AwaitGreen()
			c.requireOneCopy()
		})
	}},
	{name: "daemon-restarted", play: func(c composeTrial) {
		c.keeps("db", func() {
			c.On(c.holder, "systemctl reload ha")
			c.AwaitGreen()
		})
	}},

	// The containers.
	{name: "application-killed", play: func(c composeTrial) {
		c.keeps("db", func() { c.restarts("app", "kill -9 $(pid app)") })
	}},
	{name: "proxy-killed", play: func(c composeTrial) {
		c.keeps("db", func() { c.restarts("proxy", "docker kill shop-proxy-1") })
	}},
	{name: "database-killed", play: func(c composeTrial) {
		c.keeps("proxy", func() { c.restarts("db", "kill -9 $(pid db)") })
	}},
	{name: "database-stopped", play: func(c composeTrial) {
		c.keeps("proxy", func() { c.restarts("db", "docker stop shop-db-1") })
	}},

	// The administrator's habits.
	{name: "update", play: func(c composeTrial) {
		c.publish("two")
		c.keeps("db", func() { c.On(c.holder, updateProject) })
		c.serves(c.holder, "two")
		c.Await(c.holder, hasNoPolicy+"; ha events | grep 'shop has been updated'")
		c.Await(c.spare, "docker images | grep 'ha-previous *shop.app'")
		c.move()
	}},
	{name: "up-without-a-change", play: func(c composeTrial) {
		c.keeps("db", func() { c.keeps("app", func() { c.On(c.holder, "docker compose up -d") }) })
	}},
	{name: "up-on-the-spare", play: func(c composeTrial) {
		c.keeps("db", func() {
			c.Await(c.spare, isLocked)
			c.On(c.spare, "systemctl kill --kill-who main -s STOP ha; docker compose down; docker network prune -f\n"+
				"docker compose up -d >/run/said 2>&1 || true; started=$(docker ps -aq); systemctl kill --kill-who main -s CONT ha\n"+
				`cat /run/said; test -z "$started"; grep 'the cluster does not run this project here' /run/said`)
		})
	}},
	{name: "container-on-the-spare", play: func(c composeTrial) {
		c.keeps("db", func() {
			c.Try(c.spare, "docker run -d --label com.docker.compose.project=shop localhost/ha-current:shop.app sh /serve")
			c.Await(c.spare, "ha events | grep '"+c.spare+" has removed containers of shop'")
			c.requireOneCopy()
		})
	}},
	{name: "maintenance-on-the-spare", play: func(c composeTrial) {
		c.Await(c.spare, isLocked)
		c.On(c.spare, "ha node maintenance "+c.spare)
		c.Await(c.spare, "! "+isLocked)
		c.On(c.spare, "ha node ready "+c.spare)
		c.Await(c.spare, isLocked)
	}},
	{name: "other-volume-at-the-start", play: func(c composeTrial) {
		c.On(c.holder, "ha resource stop shop")
		for _, node := range c.Lab.Nodes() {
			c.On(node, "cp -p .env /root; mkdir -p /srv/other; echo UPLOADS=/srv/other >>.env")
		}
		const refusals = "ha events --last 1000 | grep -c 'does not use the data in /srv/disk/uploads' || true"
		for _, attempt := range []string{"ha resource start shop", "ha resource cleanup shop"} {
			before := c.On(c.holder, refusals)
			c.Try(c.holder, attempt)
			c.Await(c.holder, "test $("+refusals+") -ge $(("+before+" + 2))")
		}
		for _, node := range c.Lab.Nodes() {
			c.On(node, `test -z "$(ls /srv/other)"; cp -p /root/.env .`)
		}
		c.On(c.holder, "ha resource cleanup shop --accept-changes")
	}},
	{name: "down-with-volumes", play: func(c composeTrial) { c.restarts("db", "docker compose down -v || true") }},
	{name: "prune-on-the-holder", play: func(c composeTrial) {
		c.keeps("db", func() { c.On(c.holder, "docker system prune -af; "+pruneVolumes) })
		c.shows("migrate finished")
	}},
	{name: "prune-on-the-spare", play: func(c composeTrial) {
		c.Must(c.Lab.StopRegistry(c.T.Context()))
		c.On(c.spare, "docker system prune -af; "+pruneVolumes)
		c.showsUnfitSpare("it lacks the image")
		c.Must(c.Lab.StartRegistry(c.T.Context(), ""))
		c.move()
	}},

	// The engine.
	{name: "engine-restarted", play: func(c composeTrial) { c.restarts("db", "systemctl restart docker") }},
	{name: "engine-frozen-during-a-standby", detection: 30 * time.Second, play: func(c composeTrial) {
		version := c.version()
		c.On(c.holder, "cat /proc/sys/kernel/random/boot_id >/run/same-boot; pkill -STOP -x dockerd")
		c.shows("only the processes of shop are watched")
		// The engine resolves the names of services, so the application fails meanwhile, as without a cluster.
		c.On(c.holder, "ha node standby "+c.holder+" --wait 0")
		c.serves(c.spare, version)
		c.On(c.holder, "test -e /run/same-boot; test -z \"$(pidof redis-server)\"; pkill -CONT -x dockerd; ha node online "+c.holder)
	}},
	{name: "engine-stopped-on-the-spare", play: func(c composeTrial) {
		c.On(c.spare, "systemctl stop docker.socket docker")
		c.showsUnfitSpare("the Docker engine is not running")
		c.On(c.spare, "systemctl start docker")
	}},

	// The files, and a spare that differs.
	{name: "typing-error-during-a-standby", play: func(c composeTrial) {
		version := c.version()
		c.On(c.holder, "cp -p compose.yaml /root; echo '  oops: [' >>compose.yaml")
		c.shows("the Compose project is invalid")
		c.On(c.holder, "ha node standby "+c.holder+" --wait 0")
		c.serves(c.spare, version)
		c.On(c.holder, `test -z "$(docker ps -q)"; cp -p /root/compose.yaml .; ha node online `+c.holder)
	}},
	{name: "other-password-on-the-spare", play: func(c composeTrial) {
		c.On(c.spare, "cp -p .env /root; echo PASSWORD=other >>.env")
		c.showsUnfitSpare("its Compose project differs")
		c.On(c.spare, "cp -p /root/.env .")
	}},
	{name: "other-image-behind-the-tag", play: func(c composeTrial) {
		c.On(c.spare, "docker tag $(docker images -q localhost/ha-current:shop.db) "+lab.Registry+"/shop-app:1")
		c.move()
	}},
	{name: "pushed-tag-that-no-node-has", play: func(c composeTrial) {
		c.On(c.holder, "sed -i s/shop-app:1/shop-app:2/ compose.yaml; ha files push shop --yes")
		c.shows("files name " + lab.Registry + "/shop-app:2")
		version := c.version()
		c.On(c.holder, "ha node standby "+c.holder+" --wait 0")
		c.serves(c.spare, version)
		c.On(c.spare, "sed -i s/shop-app:2/shop-app:1/ compose.yaml; ha files push shop --yes; ha node online "+c.holder)
	}},
	{name: "job-that-fails-again", play: func(c composeTrial) {
		c.On(c.holder, `printf 'services: {seed: {image: "${REGISTRY}/shop-app:1", command: [sh, -c, "exit 1"]}}\n' >compose.override.yaml`)
		c.keeps("db", func() {
			c.On(c.holder, "docker compose up -d seed")
			c.shows("a job of shop has failed")
		})
		c.On(c.holder, "docker compose rm -f seed; rm compose.override.yaml")
	}},
	{name: "migration-that-fails-halfway", play: func(c composeTrial) {
		c.On(c.holder, `printf 'services: {migrate: {command: [sh, -c, "ask INCR attempts; exit 1"]}}\n' >compose.override.yaml`)
		c.keeps("db", func() {
			c.Try(c.holder, "docker compose up -d migrate")
			c.shows("keeps failing")
			c.On(c.holder, "docker compose exec -T app ask INCR attempts | grep '^:2'")
		})
		c.On(c.holder, "rm compose.override.yaml; docker compose up -d")
	}},
	{name: "new-local-volume", play: func(c composeTrial) {
		c.On(c.holder, `printf 'services: {proxy: {volumes: ["orders:/orders"]}}\nvolumes: {orders: }\n' >compose.override.yaml; docker compose up -d`)
		c.showsUnfitSpare("shop_orders/_data on " + c.holder + ", which a failover would leave behind")
		c.On(c.holder, "rm compose.override.yaml; docker compose up -d")
	}},
	{name: "secret-in-a-command", play: func(c composeTrial) {
		c.On(c.holder, `cp -p .env /root; echo WORD=only-in-a-command >>.env
printf 'services: {job: {image: "${REGISTRY}/shop-app:1", command: [sh, -c, "echo it is ${WORD}"]}}\n' >compose.override.yaml
docker compose up -d job`)
		c.Await(c.holder, "ha resource logs shop | grep 'shop-job-1 | it is \\*'")
		c.On(c.holder, "docker compose rm -sf job; rm compose.override.yaml; cp -p /root/.env .")
	}},
	{name: "variable-of-a-shell", play: func(c composeTrial) {
		c.On(c.holder, "printf 'services: {proxy: {environment: {MODE: \"${MODE:-usual}\"}}}\\n' >compose.override.yaml; MODE=other docker compose up -d")
		c.showsUnfitSpare("the container shop-proxy-1 has another value of MODE")
		c.On(c.holder, "docker compose up -d; ha protect "+shop.Directory+" --yes")
		c.Await(c.spare, "grep MODE compose.override.yaml")
		c.move()
	}},
	{name: "orphan-with-data", play: func(c composeTrial) {
		c.On(c.holder, `mkdir -p /srv/disk/old
printf 'services: {old: {image: "${REGISTRY}/shop-app:1", command: [sh, /serve], volumes: ["/srv/disk/old:/old"]}}\n' >extra.yaml
docker compose -f compose.yaml -f compose.override.yaml -f extra.yaml up -d old; rm extra.yaml
docker run -d --label com.docker.compose.project=shop --label com.docker.compose.service=app localhost/ha-current:shop.app sh -c 'exit 0'`)
		c.move()
	}},
	{name: "drill", play: func(c composeTrial) {
		c.On(c.holder, "ha drill shop --yes; ha resource clear shop")
	}},

	// Failures that a restart does not repair.
	{name: "database-frozen", detection: 30 * time.Second, play: func(c composeTrial) {
		c.On(c.holder, "ha resource cleanup shop") // A third failure in a row would move the project.
		c.keeps("proxy", func() { c.restarts("db", "kill -STOP $(pid db)") })
	}},
	{name: "broken-update", detection: time.Minute, play: func(c composeTrial) {
		version := c.version()
		c.publish("broken")
		c.Try(c.holder, updateProject)
		c.shows("the container shop-app-1 has exited with 3")
		c.serves(c.spare, version)
		c.On(c.spare, "ha resource logs shop --node "+c.holder+" | grep 'version broken starts'")
	}},
}
