# Everything runs with Go >= 1.26, git and make; scripts/test-deps adds what the
# tests want beside them (as root, on Debian; else it says what is missing).

VERSION  ?= $(shell git describe --tags --dirty 2>/dev/null | sed 's/^v//')
LDFLAGS  := -s -w $(if $(VERSION),-X linuxha/internal/cli.Version=$(VERSION))
PREFIX   ?= /usr
PACKAGES ?= ./...
# Lab tests form whole clusters; a package may take minutes on a small machine.
TESTFLAGS ?= -timeout 35m

.PHONY: install package build check formatted test race release-check seeds acceptance conformance web demo demo-web bench bench-postgres bench-guests clean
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

# Fast feedback: everything that needs no lab. Much of it waits, hence four packages at once.
check: build formatted
	CGO_ENABLED=0 go vet ./...
	CGO_ENABLED=0 HA_BINARY=$(CURDIR)/bin/ha go test -short -p 4 $(PACKAGES)

formatted:
	@files=$$(gofmt -l client cmd internal) && [ -z "$$files" ] || { echo "run gofmt -w on: $$files"; exit 1; }

test: build
	scripts/test-deps
	CGO_ENABLED=0 scripts/test $(TESTFLAGS) $(PACKAGES)

# Tests run their own binary as daemons and commands: a race has to end those, and no exit may sleep.
# TestDamage is sequential, and takes minutes under the race detector.
CONCURRENT := agent alert api daemon driver logqueue
race:
	scripts/test-deps race
	CGO_ENABLED=1 GORACE='atexit_sleep_ms=0 halt_on_error=1' go test -race -short -p 4 -skip '^TestDamage$$' $(CONCURRENT:%=./internal/%/...)

# What is too slow for CI. Each run takes new simulator seeds; a failure prints its seed.
SEEDS ?= 5000
release-check: export HA_TIER = release
release-check: # installs first, because the parts can run side by side (-j)
	scripts/test-deps race
	scripts/test-deps acceptance
	scripts/test-deps conformance
	$(MAKE) test acceptance conformance race seeds TESTFLAGS='-count 1 -timeout 0'

seeds: build
	bin/ha sim --minutes 3 --seeds $(SEEDS) --first $$(date +%s)0000
	bin/ha sim --minutes 3 --seeds $(SEEDS) --first $$(date +%s)0000 --tiebreaker

# The recipes with real services, each fault ROUNDS times; SERVICES selects tests by name.
ROUNDS   ?= 10
SERVICES ?= .
acceptance: build
	scripts/test-deps acceptance
	-scripts/lab-kernel
	-scripts/lab-peers patroni
	HA_BINARY=$(CURDIR)/bin/ha HA_ACCEPTANCE_ROUNDS=$(ROUNDS) go test -v -count 1 -parallel 1 -timeout 0 -run '$(SERVICES)' ./internal/testbed/acceptance
	HA_BINARY=$(CURDIR)/bin/ha HA_ACCEPTANCE_ROUNDS=$(ROUNDS) go test -v -count 1 -timeout 0 -run '^TestKernel.*($(SERVICES))' ./internal/testbed/lab

bench-postgres: build # as root, on Debian: the built-in PostgreSQL and Patroni on the same lab hosts
	scripts/test-deps
	scripts/lab-peers patroni
	HA_BINARY=$(CURDIR)/bin/ha HA_ACCEPTANCE_ROUNDS=$(ROUNDS) go test -v -count 1 -timeout 0 -run TestBenchmarkOfPostgres ./internal/testbed/acceptance

bench-guests: export HA_TIER = release
bench-guests: build # as root, on Debian: the recovery of a container, and the live migration of a guest
	scripts/test-deps
	HA_BINARY=$(CURDIR)/bin/ha go test -run XXX -bench 'ContainerRecovery|VM' -benchtime $(ROUNDS)x -timeout 0 ./internal/testbed/lab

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

bench: build # as root, on Debian; 'ha lab bench' alone needs neither
	scripts/test-deps
	bin/ha lab bench --name bench --peers
	bin/ha lab bench --name bench --hosts 16
	bin/ha lab bench --name bench --sizes
	go test ./internal/scheduler -run XXX -bench . -benchtime 5x -timeout 30m

clean:
	rm -rf bin dist
