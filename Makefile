# A target needs only Go and make, unless its description names more.

BUF         := go run github.com/bufbuild/buf/cmd/buf@v1.76.0
STATICCHECK := go run honnef.co/go/tools/cmd/staticcheck@v0.8.2
APIDIFF     := go run golang.org/x/exp/cmd/apidiff@v0.0.0-20261211212107-2c960c75c82f
GO_LICENSES := github.com/google/go-licenses/v2@v2.0.1
# nfpm 2.49.2 needs a version of github.com/anchore/ar that could not be downloaded.
NFPM := go run github.com/goreleaser/nfpm/v2/cmd/nfpm@v2.48.0

VERSION := $(shell sed -n 's/^const Version = "\(.*\)"/\1/p' transport/api/release/release.go)

# The programs record their commit, whatever GOFLAGS says.
BUILD := CGO_ENABLED=0 go build -trimpath -buildvcs=auto

CODE := cmd ctl fsm linkd transport

# Tests that run clusters, some of them of real processes. Without -short, each package has the machine for itself.
CLUSTERS := ./linkd/testkit/drill ./linkd/testkit/e2e

# The other packages whose tests do less with -short.
LONG = $(filter-out $(CLUSTERS) ./cmd/bench%,$(sort $(patsubst %/,./%,$(dir \
	$(shell grep -rlE --include='*_test.go' 'testing\.Short|support/short"|RunAtFirstLevel' $(CODE))))))

# The packages of the module except $(1).
except = $$(go list ./... | grep -vxF "$$(go list $(1))")

# The programs that those tests start, built once for all of them.
PROGRAMS := HOLDLINE_BIN=$(CURDIR)/bin/test

# Where goroutines share things; the race detector makes them several times slower.
RACE := ./fsm/... ./linkd/... ./ctl/... \
	$(addprefix ./transport/,ami/... api/... esl/... lib/... raftnet/... switchsim/... xsi)
race simulate-race: export CGO_ENABLED = 1
race simulate-race: export GORACE = suppressions='$(CURDIR)/linkd/cluster/group/consensus/testdata/race-suppressions.txt'

# What a node under load does most: the compiler makes that faster, a tenth in all. It
# costs a minute at the first build, which go run and the tests do without.
PGO := cmd/linkd/linkd.pgo

# The commit of the last release, 0.18, whose nodes must work together with this tree's.
RELEASE := 1d156d8e

# How long each fuzz test runs, and how often the soak repeats its tests.
FUZZTIME ?= 20s
ROUNDS   ?= 1

# What test-repeat runs: TESTS is a regular expression, and each test stops at the first limit.
PACKAGES ?= ./...
TESTS    ?= .
COUNT    ?= 200
TIME     ?= 1m

# A simulation starts at SEED. It ends after FAULTS faults under the promise, or after SEEDS seeds if that is set.
FAULTS     ?= 10000
SEED       ?= 1
SEEDS      ?=
SIMULATION ?= TestRandomFaults

# The orders in which release-check upgrades the nodes, as a regular expression. The order "held" also
# goes back to the release.
ORDERS ?= .

# Where build puts the programs; dist has them built for each of ARCHS.
BIN   ?= bin
ARCHS ?= amd64 arm64

.PHONY: help docs docs-examples build cross dist dist-stage dist-pack test-deb test-packages test test-long test-quick test-repeat test-programs test-page test-page-short race lint fmt generate fuzz check-identity simulate replay simulate-twice simulate-failovers simulate-impairments simulate-cuts simulate-race release-linkd release-check record-release record-scenarios api-check test-archive test-asterisk test-freeswitch soak bench bench-softswitch bench-failover bench-scale bench-commands test-sites bench-profile pgo test-bench vet-bench lint-bench

help: ## this list
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "make %-14s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

build: $(BIN)/linkd ## build linkd, linkctl and switchsim into bin/
	$(BUILD) -o $(BIN)/ ./cmd/linkctl ./cmd/switchsim

dist: dist-stage ## programs, deb and rpm for ARCHS (amd64 arm64), with checksums, into dist/: minutes
	set -e; for arch in $(ARCHS); do \
	  GOOS=linux GOARCH=$$arch $(MAKE) build BIN=dist/$$arch; \
	  $(MAKE) dist-pack ARCH=$$arch FORMATS='deb rpm'; \
	  cp LICENSE dist/$$arch; \
	  tar -czf dist/holdline_$(VERSION)_linux_$$arch.tar.gz README.md CHANGELOG.md CONTRIBUTING.md LICENSE docs -C dist/$$arch linkd linkctl switchsim THIRD_PARTY_NOTICES; \
	done
	cd dist && sha256sum *.deb *.rpm *.tar.gz > SHA256SUMS

# Empties dist/, and prepares the parts of the packages that all architectures share.
dist-stage:
	rm -rf dist && mkdir -p dist/completion
	for shell in bash zsh fish; do CGO_ENABLED=0 go run -trimpath ./cmd/linkctl completion $$shell > dist/completion/$$shell || exit 1; done
	docs/deploy/package/stage.sh
	GOBIN=$(CURDIR)/bin/tools go install $(GO_LICENSES)

# Packs the programs in dist/ARCH in each of FORMATS.
dist-pack:
	GOOS=linux GOARCH=$(ARCH) docs/deploy/package/notices.sh bin/tools/go-licenses > dist/$(ARCH)/THIRD_PARTY_NOTICES
	set -e; for format in $(FORMATS); do \
	  ARCH=$(ARCH) VERSION=$(VERSION) $(NFPM) package --config docs/deploy/package/nfpm.yaml --packager $$format --target dist/; \
	done

test-deb: ARCH = $(shell go env GOARCH)
test-deb: test-programs dist-stage ## pack the tests' programs as make dist does, into an emptied dist/, and run them from the deb; needs dpkg-deb
	mkdir dist/$(ARCH) && cp bin/test/linkd bin/test/linkctl dist/$(ARCH)
	$(MAKE) dist-pack ARCH=$(ARCH) FORMATS=deb
	dpkg-deb --extract dist/*.deb dist/.unpacked
	dist/.unpacked/usr/bin/linkd version | grep -F $(VERSION)
	dist/.unpacked/usr/bin/linkctl version | grep -F $(VERSION)

# Less garbage collection saves the compiler and the simulations CPU time.
test test-long test-quick test-repeat test-programs: export GOGC = 300

# Some packages mostly wait, so more of them run at once than there may be cores.
TEST := go test -vet=off -p 4 -timeout 60m
# Uncached: Go's test cache doesn't see the programs change.
TEST_CLUSTERS := $(PROGRAMS) go test -vet=off -p 1 -count 1 -timeout 20m $(CLUSTERS)

test: test-programs ## every package, with one variant of each costly test and one failover of real processes
ifeq ($(filter test-long,$(MAKECMDGOALS)),)
	$(TEST) -short $(call except,$(CLUSTERS))
	$(TEST_CLUSTERS) -short -p 2
else
	$(TEST) $(call except,$(CLUSTERS) $(LONG))
endif

test-long: test-programs ## the packages with costly tests, in all variants; make test test-long runs each test once
	$(TEST) $(LONG)
	$(TEST_CLUSTERS)

test-quick: ## make test without the simulation and the clusters
	$(TEST) -short $(call except,$(CLUSTERS) ./linkd/testkit/sim)

test-repeat: test-programs ## each virtual-time test of PACKAGES, COUNT (200) times or for TIME (1m): hours
	$(PROGRAMS) go run ./linkd/testkit/tools/repeat -count $(COUNT) -time $(TIME) -run '$(value TESTS)' $(PACKAGES)

test-programs:
	go build -o bin/test/ ./cmd/linkd ./cmd/linkctl

test-page: ## the page in a headless Chromium: each button ROUNDS times, minutes
	HOLDLINE_PAGE=1 ROUNDS=$(ROUNDS) go test ./linkd/testkit/demo ./linkd/apps/appserver -p 1 -run TestPage -count 1 -timeout 60m -v

test-page-short: test-programs ## every view of the web UI in a quorum loss, its refresh, and an agent's day, in a headless Chromium: 3 minutes
	$(PROGRAMS) HOLDLINE_PAGE=1 go test -vet=off ./linkd/testkit/demo -short -run TestPage -count 1 -timeout 30m

# All of the simulator's tests would take hours under the race detector.
race: simulate-race ## the tests of what runs concurrently, under the race detector
	go test -race -timeout 30m $$(go list $(RACE) | grep -v /testkit/sim$$)

# The programs are discarded, so optimisation and debug information would only cost time.
CROSS := CGO_ENABLED=0 go build -gcflags='all=-N -l -dwarf=false' ./cmd/...

cross: ## check that the programs compile for Windows and macOS
	GOOS=windows GOARCH=amd64 $(CROSS)
	GOOS=darwin GOARCH=arm64 $(CROSS)

test-packages: ## the package on three clean Debian hosts, as docs/getting-started/install.md says; root, minutes
	$(MAKE) dist ARCHS=$$(go env GOARCH)
	docs/deploy/package/test.sh

lint: ## formatting, vet, staticcheck
	@bad=$$(gofmt -l $(CODE)); test -z "$$bad" || { echo "gofmt would change:"; echo "$$bad"; exit 1; }
	go vet ./...
	$(STATICCHECK) ./...

fmt: ## format all Go files
	gofmt -w $(CODE)

# vtproto's generator stays at v0.6.0. v0.6.1 encodes a nil member of a oneof differently, and the bytes of
# the state must not change within a feature level.
generate: ## make the committed generated code again
	@for dir in fsm/fsmpb transport/api/apipb; do \
	  $(BUF) generate $$dir --template '{"version":"v2","plugins":[{"local":["go","run","google.golang.org/protobuf/cmd/protoc-gen-go@v1.36.12"],"out":"'$$dir'","opt":["paths=source_relative"]},{"local":["go","run","connectrpc.com/connect/cmd/protoc-gen-connect-go@v1.21.1"],"out":"'$$dir'","opt":["paths=source_relative"]}]}' || exit 1; \
	done
	@$(BUF) generate fsm/fsmpb --template '{"version":"v2","plugins":[{"local":["go","run","github.com/planetscale/vtprotobuf/cmd/protoc-gen-go-vtproto@v0.6.0"],"out":"fsm/fsmpb","opt":["paths=source_relative","features=marshal+size"]}]}'

docs: ## regenerate the CLI reference, the settings tables, the manual's OpenAPI file and the TypeScript declarations
	go test ./cmd/linkd ./linkd/config ./linkd/apps/appserver -run 'TestCLIReference|TestSettingsReference|TestOpenAPIReference|TestDeclarations' -update

docs-examples: test-programs ## run the linkctl guide's examples on a real cluster, and store their output
	PATH=$(CURDIR)/bin/test:$$PATH ctl/examples.sh

fuzz: ## each fuzz test for FUZZTIME (20s)
	@for dir in $$(grep -rl --include='*_test.go' '^func Fuzz' $(CODE) | xargs -n1 dirname | sort -u); do \
	  for f in $$(grep -ho '^func Fuzz[A-Za-z0-9_]*' $$dir/*_test.go | cut -c6-); do \
	    echo "== $$dir $$f"; go test ./$$dir -run '^$$' -fuzz "^$$f$$" -fuzztime $(FUZZTIME) || exit 1; \
	  done; \
	done

SIMULATE := go run ./linkd/testkit/tools/simulate -seed $(SEED)
BATCH     = $(if $(SEEDS),-seeds $(SEEDS),-faults $(FAULTS))

simulate: ## seeded faults in a simulated cluster, from SEED (1) on, until FAULTS (10000) have tested the promise: 20 minutes
	$(SIMULATE) $(BATCH)

replay: ## repeat one SEED of a SIMULATION (TestRandomFaults) exactly, and print its output
	$(SIMULATE) -test $(SIMULATION) -replay

simulate-twice: ## check that SEEDS (20) each give the same history twice
	$(SIMULATE) -twice -seeds $(or $(SEEDS),20)

check-identity: ## every history of up to SCOPE (2,2,1) moves before, in and after a gap, on 17 kinds of switch
	IDENTITY_SCOPE=$${SCOPE:-2,2,1} go test ./fsm/internal/calls/tracks -run TestEveryShortHistory -count 1 -timeout 0 -v

simulate-failovers: ## FAULTS (10000) single faults with every kind of client, compared with a control node: hours
	$(SIMULATE) -test TestFailoverChangesNothing $(BATCH)

simulate-impairments: ## FAULTS (10000): a node or site is lost while a part only half works: hours
	$(SIMULATE) -test TestLossDuringAnImpairment $(BATCH)

simulate-cuts: ## every combination of cuts in six layouts, with and without witness and island; 96 SEEDS (1920) are one round
	$(SIMULATE) -test TestEveryCut -seeds $(or $(SEEDS),1920)

simulate-race: ## a short simulation under the race detector
	SIM_PROTOCOL=xml SIM_SEEDS=2 SIM_CONTROL=0 go test -race -vet=off -gcflags='all=-l -dwarf=false' ./linkd/testkit/sim -run TestRandomFaults -timeout 60m

# The source of the last release.
OLD := bin/release-$(RELEASE)
$(OLD):
	mkdir -p $@.tmp && git archive -o $@.tar $(RELEASE) && tar -x -f $@.tar -C $@.tmp && rm $@.tar && mv $@.tmp $@

release-linkd: $(OLD)
	cd $(OLD) && go build -o ../linkd-$(RELEASE) ./cmd/linkd

release-check: release-linkd test-programs ## a rolling upgrade from the last release under calls, in each of ORDERS
	$(PROGRAMS) HOLDLINE_RELEASE=$(CURDIR)/bin/linkd-$(RELEASE) go test ./linkd/testkit/drill -run 'TestRollingUpgrade/$(ORDERS)' -count 1 -timeout 30m -v

record-release: $(OLD) ## record the last release's Raft logs, a data directory and a backup, once: 15 minutes
	fsm/testdata/recorder/record.sh $(OLD) bin/record-$(RELEASE)
	cd $(OLD) && go build -o ../programs-$(RELEASE)/ ./cmd/linkd ./cmd/linkctl
	RECORD_PROGRAMS=$(CURDIR)/bin/programs-$(RELEASE) RECORD_LEVEL=$$(sed -n 's/^const MaxLevel = //p' $(OLD)/fsm/internal/state/level.go) \
	  go test ./linkd/testkit/e2e -run TestRecordDataDirectory -count 1 -timeout 20m

record-scenarios: $(OLD) ## record this tree's scenarios for TestGoldenScenarios, with the last release's results: minutes
	fsm/testdata/recorder/scenarios.sh $(OLD) bin/record-scenarios

api-check: $(OLD) ## check that the packages for import keep the last release's API, except for removals that the changelog lists
	APIDIFF="$(APIDIFF)" .ci/api-check $(OLD)

# Debian keeps the server's programs outside the path.
POSTGRES_BIN ?= $(dir $(lastword $(shell command -v initdb) $(sort $(wildcard /usr/lib/postgresql/*/bin/initdb))))

test-archive: test-programs ## the archive on a private PostgreSQL (POSTGRES_BIN=directory): CALLS (200000) through KILLS (5) of each part
	@test -n "$(POSTGRES_BIN)" || { echo "PostgreSQL was not found: install its server, or name the directory of initdb with POSTGRES_BIN"; exit 1; }
	$(PROGRAMS) POSTGRES_BIN=$(POSTGRES_BIN) go test -vet=off ./linkd/testkit/e2e -run '^TestArchive' -count 1 -timeout 60m -v

# Some would have it in /usr/sbin, which isn't in everybody's path.
ASTERISK ?= $(shell PATH=$$PATH:/usr/sbin command -v asterisk)

test-asterisk: ## a cluster, a real Asterisk (ASTERISK=path) and SIP phones; KILLS (20) leaders die
	@test -n "$(ASTERISK)" || { echo "there is no asterisk here: say where with ASTERISK=path"; exit 1; }
	ASTERISK=$(ASTERISK) go test ./linkd/testkit/drill -run TestRealAsterisk -count 1 -timeout 60m -v

FREESWITCH ?= $(shell command -v freeswitch)

# FreeSWITCH connects a socket to a public address at its start, so it gets a network with only loopback.
test-freeswitch: test-programs ## a cluster, a real FreeSWITCH (FREESWITCH=path) and SIP phones; KILLS (20) leaders die
	@test -n "$(FREESWITCH)" || { echo "freeswitch was not found: name it with FREESWITCH=path"; exit 1; }
	go test -vet=off -c -o bin/test/drill ./linkd/testkit/drill
	$(PROGRAMS) FREESWITCH=$(FREESWITCH) unshare --net --map-root-user sh -c \
	  'ip link set lo up && bin/test/drill -test.run TestRealFreeSWITCH -test.timeout 60m -test.v'

soak: ## ROUNDS (1) times every way of breaking a real cluster, at full length
	HOLDLINE_SOAK=1 go test ./linkd/cluster/node ./linkd/links/... -count $(ROUNDS) -timeout 0
	HOLDLINE_SOAK=1 go test ./linkd/testkit/drill -count $(ROUNDS) -timeout 0 -v

# The benchmarks are a module of their own, so that nobody else downloads etcd
# and NATS: nothing above this line touches it but gofmt. BENCH says what to
# measure, see bin/bench throughput --help and bin/bench failover --help.
BENCH ?=

$(BIN)/linkd bin/linkdprofile bin/bench: always
$(BIN)/linkd:
	$(BUILD) -pgo=$(PGO) -o $@ ./cmd/linkd
bin/linkdprofile:
	cd cmd/bench && go build -trimpath -o ../../$@ ./linkdprofile
bin/bench:
	cd cmd/bench && go build -o ../../$@ .
.PHONY: always

bench: bin/linkd bin/bench ## events/s and their times, beside raft, etcd and NATS: minutes
	bin/bench throughput $(BENCH)
	$(MAKE) bench-softswitch

bench-softswitch: ## the Asterisk driver's time per call, resync and device snapshot: seconds
	go test ./linkd/drivers/asterisk -run '^$$' -bench . -benchmem

bench-failover: bin/linkd bin/bench ## how long nothing comes when the leader is gone: 30 minutes
	bin/bench failover $(BENCH)

bench-scale: bin/linkd bin/bench ## 48,000 agents: CPU, memory and failover by size: an hour
	bin/bench scale $(BENCH)

bench-commands: build bin/linkd bin/bench ## the CPU time of each linkctl command and JSON route, in a large centre: 10 minutes
	bin/bench commands $(BENCH)

test-sites: build ## real nodes under network faults and lost sites, on network namespaces: Linux, 11 minutes
	cd cmd/bench && SITES_LINKD=$(CURDIR)/bin/linkd go test ./sites -count $(ROUNDS) -timeout 0 -v

bench-profile: bin/linkdprofile bin/bench ## processor profiles of nodes under load, into bench-out
	bin/bench profile --linkd bin/linkdprofile $(BENCH)

pgo: bin/linkdprofile bin/bench ## renew the profile that bin/linkd is built with, at the peak and in a large centre with a Raft snapshot: 12 minutes
	rm -rf bench-out/pgo
	bin/bench profile --linkd bin/linkdprofile --out bench-out/pgo/peak
	bin/bench profile --linkd bin/linkdprofile --out bench-out/pgo/relay --relay
	bin/bench scale --linkd bin/linkdprofile --out bench-out/pgo/centre --profile \
	  --runs full --edge --journals --agents 24000 --rate 150 --duration 5s --kills 0 --brief
	go tool pprof -proto -output $(PGO) bench-out/pgo/*/profile-*.pprof

test-bench: ## the tests of the benchmarks
	cd cmd/bench && go test -timeout 5m ./...

vet-bench: ## compile and vet the benchmarks
	cd cmd/bench && go build ./... && go vet ./...

lint-bench: vet-bench ## vet and staticcheck of the benchmarks
	cd cmd/bench && $(STATICCHECK) ./...
