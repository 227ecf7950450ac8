# Everything runs with Go >= 1.26, git and make; scripts/test-deps adds what the
# tests want beside them (as root, on Debian; else it says what is missing).

VERSION  ?= $(shell git describe --tags --dirty 2>/dev/null | sed 's/^v//')
LDFLAGS  := -s -w $(if $(VERSION),-X linuxha/internal/cli.Version=$(VERSION))
PREFIX   ?= /usr
PACKAGES ?= ./...
TESTFLAGS ?=
export PACKAGES TESTFLAGS

.PHONY: install package build check formatted test race release-check release-parts release-deps seeds acceptance soak judge conformance web demo demo-web bench bench-postgres bench-guests bench-volumes clean
build: # one static binary, bin/ha
	CGO_ENABLED=0 go build -trimpath -ldflags '$(LDFLAGS)' -o bin/ha ./cmd/ha

# 'make && sudo make install' needs no Go for root.
bin/ha: go.mod $(shell find client cmd internal -type f)
	$(MAKE) build

install: bin/ha
	packaging/install bin/ha '$(DESTDIR)' '$(PREFIX)'

ARCH ?= $(shell go env GOHOSTARCH)
package: build # a .deb and an .rpm, in dist; ARCH is amd64 or arm64
	CGO_ENABLED=0 GOARCH=$(ARCH) go build -trimpath -ldflags '$(LDFLAGS)' -o bin/$(ARCH)/ha ./cmd/ha
	HOST_PROGRAM=bin/ha packaging/build bin/$(ARCH)/ha dist

check: build formatted # fast feedback: needs no lab, and installs nothing
	CGO_ENABLED=0 go vet -trimpath ./...
	scripts/test unit

formatted:
	@files=$$(gofmt -l client cmd internal) && [ -z "$$files" ] || { echo "run gofmt -w on: $$files"; exit 1; }

# The unit tests, and one end-to-end test of each main feature. CONTRIBUTING.md describes the tiers.
STEPS := unit marked
test:
	@scripts/test-deps $(HA_TIER)
	$(MAKE) build
	scripts/test $(STEPS)

race:
	@scripts/test-deps race
	scripts/test race

# Every test, in parts of at most 40 minutes. 'make release-check-PART' runs one.
SEED_PARTS := 1 2 3 4 5
PARTS := unit $(shell scripts/release-part) postgres-18 conformance debian-13 fuzz $(SEED_PARTS:%=seeds-%)
release-check: $(PARTS:%=release-check-%)

release-parts:
	@printf '%s\n' $(PARTS)

release-deps: # installs once, because the parts can run side by side (-j)
	@scripts/test-deps release

release-check-unit: release-deps
	HA_TIER=release scripts/test unit race

# The other parts use Debian's version.
release-check-postgres-18: export HA_POSTGRES_BIN = /opt/ha-lab-postgres/bin
release-check-postgres-18: release-deps
	$$HA_POSTGRES_BIN/postgres --version
	HA_TIER=release PACKAGES=./internal/agent/postgres/... scripts/test unit marked
	HA_TIER=release TESTS="$$(scripts/test-list | grep -E ' TestBuiltinPostgres(FailoverSlots)?$$')" scripts/test marked

release-check-vms: release-deps # without KVM, run nothing beside it
	scripts/lab-image
	TESTFLAGS="-timeout 2h $$TESTFLAGS" scripts/release-part vms

release-check-conformance: release-deps build
	$(MAKE) -o build conformance

release-check-debian-13: release-deps # the README's commands, on a bare system
	scripts/debian-root trixie make demo test

FUZZTIME ?= 30s
release-check-fuzz:
	scripts/test-fuzz $(FUZZTIME)

release-check-seeds-%: build
	$(MAKE) -o build seeds SEEDS=$$((($(SEEDS) - 1) / $(words $(SEED_PARTS)) + 1)) FIRST=$$(date +%s)$*0000

release-check-postgres-random: export HA_ACCEPTANCE_FAULTS ?= 60
release-check-%: release-deps
	scripts/release-part $*

# Each run takes new simulator seeds; a failure prints its seed. Volumes get a fifth of SEEDS.
SEEDS ?= 5000
FIRST ?= $$(date +%s)0000
seeds: build
	status=0; for kind in '' --tiebreaker --lost-host; do \
		bin/ha sim --minutes 3 --seeds $(SEEDS) --first $(FIRST) $$kind || status=1; \
	done; for kind in '' --tiebreaker --revocation '--revocation --tiebreaker'; do \
		bin/ha sim --minutes 3 --seeds $$((($(SEEDS) + 4) / 5)) --first $(FIRST) --volume $$kind || status=1; \
	done; exit $$status

# The recipes with real services, each fault ROUNDS times; SERVICES selects tests by name.
ROUNDS   ?= 10
SERVICES ?= .
acceptance bench-postgres: export HA_TIER = release
acceptance: build
	scripts/test-deps acceptance
	HA_BINARY=$(CURDIR)/bin/ha HA_ACCEPTANCE_ROUNDS=$(ROUNDS) go test -v -count 1 -parallel 1 -timeout 0 -run '$(SERVICES)' ./internal/testbed/acceptance
	HA_BINARY=$(CURDIR)/bin/ha HA_ACCEPTANCE_ROUNDS=$(ROUNDS) go test -v -count 1 -timeout 0 -run '^TestKernel.*($(SERVICES))' ./internal/testbed/lab

# Random operations and faults on the README's cluster. SEED=0 takes a new one, and REPLAY the steps.json of a run.
TIME      ?= 30m
DETECTION ?= normal
SEED      ?= 0
soak: export HA_TIER = release
soak: build
	scripts/test-deps
	HA_BINARY=$${HA_BINARY:-$(CURDIR)/bin/ha} HA_RECORDS=$${HA_RECORDS:-$(CURDIR)/dist/soak-$$(date +%s)} \
		go test -v -count 1 -timeout 0 -run '^TestSoak$$' ./internal/testbed/faults $(TESTFLAGS) \
		-soak $(TIME) -detection $(DETECTION) -soak-seed $(SEED) -replay '$(abspath $(REPLAY))'

judge: # the verdict on the saved RECORDS of a fault table or a soak; needs no lab
	go run ./internal/testbed/judge/rejudge $(RECORDS)

bench-postgres: build # as root, on Debian: the built-in PostgreSQL and Patroni on the same lab hosts
	scripts/test-deps
	scripts/lab-peers patroni
	HA_BINARY=$(CURDIR)/bin/ha HA_ACCEPTANCE_ROUNDS=$(ROUNDS) go test -v -count 1 -timeout 0 -run TestBenchmarkOfPostgres ./internal/testbed/acceptance

bench-guests: build # as root, on Debian: the recovery of a container and of a Compose project, and the live migration of a guest
	scripts/test-deps ci
	HA_BINARY=$(CURDIR)/bin/ha go test -run XXX -bench 'ContainerRecovery|VM' -benchtime $(ROUNDS)x -timeout 0 ./internal/testbed/lab
	HA_BINARY=$(CURDIR)/bin/ha go test -run XXX -bench Compose -benchtime $(ROUNDS)x -timeout 0 ./internal/testbed/shop

bench-volumes: build # as root, on Debian: a mirrored volume beside the OCF recipe for DRBD and a local disk
	scripts/test-deps ci
	HA_BINARY=$(CURDIR)/bin/ha go test -run XXX -bench Volumes -benchtime $(ROUNDS)x -timeout 0 ./internal/testbed/acceptance
	go test -run XXX -bench Memory -benchtime 1x ./internal/host/dircopy

conformance: build # prints the tables of docs/reference/ocf-agents.md
	scripts/test-deps conformance
	bin/ha lab agents --name conformance

demo: build
	bin/ha demo

demo-web: build
	bin/ha demo --web

# Only who changes the web page needs Node.js (20.19 or later): what this builds is committed.
web:
	cd web && npm ci && npm run format && npm run build

# The commit of the last release.
PREVIOUS = d1f58fa8
bin/$(PREVIOUS)/ha:
	source=$$(mktemp -d) && trap 'rm -r $$source' EXIT && git archive $(PREVIOUS) | tar -x -C $$source && \
		$(MAKE) -C $$source build && install -D $$source/bin/ha $@

# All hosts share the CPUs, and 64 daemons can lose quorum on two slow cores.
HOSTS ?= 16
bench: build bin/$(PREVIOUS)/ha # as root, on Debian; 'ha lab bench' alone needs neither
	scripts/test-deps
	-scripts/lab-peers
	bin/ha lab bench --name bench --peers --previous bin/$(PREVIOUS)/ha
	bin/ha lab bench --name bench --sizes
	go test ./internal/scheduler -run XXX -bench . -benchtime 5x -timeout 30m
	bin/ha lab bench --name bench --hosts $(HOSTS)

clean:
	rm -rf bin dist
