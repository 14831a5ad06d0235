# make prints the targets; make test is the test command of the README and of CI.

GO ?= go

# Property tests draw the same cases in each run. RAPID_SEED=0 draws new ones.
export RAPID_SEED ?= 1

# The programs wrap their output at $COLUMNS, and tests compare that output.
test test-all quick modes interop-test clients-test: export COLUMNS =

.PHONY: help
help: ## print the targets
	@grep -hE '^[a-z-]+:.*##' $(MAKEFILE_LIST) | awk -F ':.*## ' '{printf "  make %-17s %s\n", $$1, $$2}'

.PHONY: run
run: ## fuzz 2,000 seeds in the simulator
	$(GO) run ./cmd/lockstep fuzz --seeds 2000

.PHONY: serve
serve: ## run one broker on 127.0.0.1:9092, its data in ./lockstep-data
	$(GO) run ./cmd/lockstepd

# go test reports packages in their order, so a slow one hides the progress of all later ones.
TOOL = $(GO) tool -modfile=scripts/tools.mod
GOTEST = $(TOOL) gotestsum --format-hide-empty-pkg --raw-command -- $(GO) test -json

.PHONY: quick
quick: ## the core's unit tests, the golden traces and 100 seeds; within a minute on a warm cache
	$(GO) test -vet=off -skip "$(COST)|$(SLOW)" ./core/... ./sim/script
	$(GO) run ./cmd/lockstep fuzz --seeds 100

# make test runs the packages in BASIC without the tests in SLOW, and KILL.
BASIC = ./core/... ./scheduler/... ./disk/... ./network/... ./sim ./sim/script
SLOW = $$(grep '^[^\#]' scripts/slow-tests.txt | paste -sd'|' -)
KILL = ^TestNothingAcknowledgedIsLostWhileNodesAreKilledInTurn$$
# These two have targets of their own.
COST = EveryAPIHasBoundedCost
NOT_MUTANT = grep -v '/sim/mutant$$'

# Most of the time goes to the compiler and the linker, which collect garbage often.
test test-all: export GOGC ?= 400

.PHONY: test
test: ## the core, its seams, 200 seeds, and a kill test on real processes; Go and make are enough
	$(GOTEST) -vet=off -skip "$(COST)|$(SLOW)" $(BASIC)
	$(GO) run ./cmd/lockstep fuzz --seeds 200
	$(GOTEST) -vet=off -run '$(KILL)' ./cmd/lockstepd

.PHONY: test-all
test-all: ## all tests of the simulator and the broker; with AFTER_TEST=1 only those that make test omits
ifdef AFTER_TEST
	$(GOTEST) -vet=off -run "$(SLOW)" $(BASIC)
	$(GOTEST) -vet=off -skip '$(KILL)' $$($(GO) list ./... | $(NOT_MUTANT) | grep -vxF "$$($(GO) list $(BASIC))")
else
	$(GOTEST) -vet=off -skip $(COST) $$($(GO) list ./... | $(NOT_MUTANT))
endif

# In the order in which .ci/run starts them: the longest first.
CHECKS = page-test test-all mutants-test test reach interop-test determinism lint clients-test \
	modes memory-test tiered-test disk-test bench-test fuzz-short cost-test apidiff alerts-test site-test

.PHONY: checks
checks: ## print the targets that .ci/run and the forge's workflow run
	@echo $(CHECKS)

.PHONY: vet
vet: ## gofmt, and go vet in all modules
	@files=$$(find . \( -name node_modules -o -name target -o -name dist \) -prune -o -name '*.go' \
		-exec gofmt -l {} +) && test -z "$$files" || { echo "not formatted: $$files"; exit 1; }
	for module in . bench interop interop/scoreboard/swept; do $(GO) -C $$module vet -tags memory ./... || exit; done

.PHONY: cost-test
cost-test: ## every API has a bounded cost, in a core that counts its steps
	$(GO) test ./core/api -run $(COST)

# These tests are named TestMemory..., and their files have the build tag memory.
.PHONY: memory-test
memory-test: ## real nodes under a memory cap, with clients that try to exceed it; needs Linux
	$(GOTEST) -tags memory -count=1 -p 1 -run '^TestMemory' ./internal/testkit/harness \
		$$(grep -rl --include='*_test.go' --exclude-dir=node_modules '^//go:build.*memory' . | sed 's,/[^/]*$$,,' | sort -u)

.PHONY: bench-test
bench-test: ## the tests of the benchmarks
	cd bench && $(GO) test ./... # the rows with Java and S3 also need KAFKA_LIB and S3_SERVER

.PHONY: interop-test
interop-test: ## clients on real nodes, also in a promotion; rolling upgrades from each release
	cd interop && $(GO) test ./...

.PHONY: fuzz-short
fuzz-short: ## a thousand inputs for each fuzz target
	GO=$(GO) scripts/fuzz-short

.PHONY: determinism
determinism: race ## a seed has one digest, also with the race detector and as WebAssembly
	GO=$(GO) scripts/digests

.PHONY: mutants-test
mutants-test: mutants-replay ## the tests of mutation testing itself
	$(GO) run ./cmd/lockstep mutants K01 K06 M16 --seeds 40
	$(GO) test -timeout 30m ./sim/mutant -compare K01,M16

.PHONY: race
race: ## the race detector on the daemon's packages that have goroutines
	@if [ "$$($(GO) env CGO_ENABLED)" = 1 ] && command -v gcc >/dev/null; then \
		$(GO) test -race ./network/... ./disk/... ./scheduler/... ./internal/base/budget \
			./cmd/lockstepd/internal/daemon ./cmd/lockstepd/internal/tokens; \
	else scripts/skip -race "it needs cgo and a C compiler"; fi

.PHONY: evidence
evidence: ## run the long checks on one commit, and write docs/evidence.md; resumes after an interruption
	$(GO) run ./internal/dev/evidence $(EVIDENCE)

.PHONY: pages
pages: ## render the measured pages of the manual from docs/records
	$(GO) test -count=1 ./internal/dev/evidence -run PageMatchesItsRecord -update
	cd bench && $(GO) test -count=1 . -run PageMatchesItsRecord -update
	cd interop && $(GO) test -count=1 . ./scoreboard -run PageMatchesItsRecord -update

.PHONY: chaos
chaos: ## five real nodes under random faults for 20 minutes, or CHAOS="--for 5m"; needs Linux and nftables
	-@scripts/need nft nftables && scripts/need ip iproute2
	cd interop && $(GO) run ./chaos $(CHAOS)

.PHONY: reach
reach: ## fail if 2,000 default seeds cover too little of the core, or miss a feature, API, setting or checker
	$(GO) test ./sim/client -run SeedsDrawEverySetting
	$(GO) run ./internal/dev/reach -go $(GO) $(REACH)

.PHONY: modes
modes: ## run every mode of fuzz, and the tests with the expensive invariants enabled
	$(GO) test -tags invariants ./sim/cli -run EveryModeOfFuzz -mode-seeds 36
	$(GO) test -tags invariants $$(grep -rl --include='*.go' --exclude-dir=node_modules '\.Costly\>' . | sed 's,/[^/]*$$,,' | sort -u)

.PHONY: mutants
mutants: ## build each bug of the mutant suite into the core and check that the simulator finds it
	$(GO) run ./cmd/lockstep mutants --shrink

.PHONY: mutants-replay
mutants-replay: ## fail if a mutant's stored schedule no longer shows it; one build holds them all
	$(GO) run ./cmd/lockstep mutants --replay

.PHONY: experiments
experiments: ## for each experiment, build into the core the bug that must reverse its result
	$(GO) run ./cmd/lockstep experiment mutants

RECORD ?= $(or $(TMPDIR),/tmp)/lockstep-record

HUNT ?= --shrink

FAULTS ?= 2

.PHONY: explore
explore: ## run every combination of FAULTS=2 faults in the six scenes; resumes after an interruption
	mkdir -p $(RECORD)
	$(GO) build -o $(RECORD)/explore ./cmd/lockstep
	build=$$(cksum <$(RECORD)/explore | cut -d' ' -f1); \
	for scene in $$($(RECORD)/explore explore --list | cut -d' ' -f1); do \
		echo "exploring $$scene" >&2; \
		$(RECORD)/explore explore $$scene --faults $(FAULTS) $(EXPLORE) --state $(RECORD)/$$scene-$$build.json || exit; done

.PHONY: explore-compare
explore-compare: ## give explore and default seeds the same CPU time for each of MUTANTS="M20 X01 ..."
	GO=$(GO) scripts/explore-compare $(MUTANTS)

.PHONY: record-mutants
record-mutants: $(RECORD)/lockstep ## test all mutants with the flags in HUNT and write sim/testdata/bank.json
	$< mutants --default-seeds $(HUNT) --out $(RECORD)/bank.ndjson --json >$(RECORD)/bank.json || test $$? = 1 # missed mutants are on record, too
	cp $(RECORD)/bank.json sim/testdata/

$(RECORD)/lockstep:
	mkdir -p $(RECORD)
	$(GO) build -buildvcs=true -o $@ ./cmd/lockstep

.PHONY: interop
interop: ## stock clients and tools of five languages against one real node, three, and three with TLS and SASL; skips clients that cannot be installed
	cd interop && $(GO) run .

.PHONY: clients-test
clients-test: ## the clients of lockstep serve in Go, Python, Java and TypeScript; skips languages that are not installed
	GO=$(GO) scripts/clients

.PHONY: fuzz-examples
fuzz-examples: ## kafkatest.Fuzz finds seven bugs of an example service, and the correct service passes 500 seeds
	LOCKSTEP_SEEDS=500 $(GO) test -tags synctests -count=1 -timeout 30m -v ./examples/billing

.PHONY: fuzz-examples-other
fuzz-examples-other: ## lockstep test finds seven bugs in Python, Java and Kafka Streams, and the fixes pass 30 seeds; skips languages that are not installed
	GO=$(GO) scripts/fuzz-examples

.PHONY: differential
differential: ## send the same requests to Apache Kafka and lockstepd, and compare the responses; up to 20 minutes; needs Java and Maven
	cd interop && $(GO) run . --differential new

OUTAGES ?= 20

.PHONY: scoreboard
scoreboard: ## run client libraries through the same OUTAGES=20 and write docs/clients.md; resumes after an interruption
	cd interop && $(GO) run . --scoreboard --outages $(OUTAGES) --doc ../docs/clients.md \
		--record ../docs/records/clients.json

.PHONY: client-sweep
client-sweep: ## sweep a program of each client library and write docs/clients.md; resumes after an interruption
	cd interop && $(GO) run . --sweep && $(GO) test -count=1 ./scoreboard -run PageMatchesItsRecord -update

.PHONY: compatibility
compatibility: ## run interop and differential and write docs/COMPATIBILITY.md
	cd interop && $(GO) run . --doc ../docs/COMPATIBILITY.md --record ../docs/records/compatibility.json

.PHONY: play
play: ## the web UI: a cluster in your browser, on loopback; needs Node.js
	cd page && $(GO) run ./build --quick --serve 127.0.0.1:0

.PHONY: page
page: ## build the web UI into page/out for a web server, with one file that also works offline
	cd page && $(GO) run ./build

.PHONY: screenshot
screenshot: ## regenerate the README's picture of the web UI, docs/images/web-ui.png; needs Chromium
	cd page && $(GO) run ./build --quick
	cd page && CHROMIUM=$$(../scripts/browser) node build/screenshot.js ../docs/images/web-ui.png

.PHONY: page-test
page-test: page ## type-check, lint and test the web UI in Chromium, which is installed if you are root on Debian
	@git diff --quiet page/report/page.html || echo "page/report/page.html was older than its sources: commit it"
	cd page && npm run check && CHROMIUM=$$(../scripts/browser) npm test

.PHONY: site
site: page ## build the manual with a search and the web UI into dist/site; needs Python and micromamba
	packaging/site/make

.PHONY: site-test
site-test: page ## fail on a broken link or a page that the sidebar lacks, and test the site in Chromium
	packaging/site/make test

.PHONY: bench
bench: ## lockstepd compared with Apache Kafka and others, and the simulator; BENCH=--page writes docs/figures.md
	cd bench && KAFKA_LIB=$${KAFKA_LIB:-$$(../scripts/kafka-jars)} S3_SERVER=$$(../scripts/s3-server) $(GO) run . $(BENCH)

.PHONY: pgo
pgo: ## profile the simulator for the compiler: the next builds of lockstep take longer, its campaigns run 5 % faster
	$(GO) test -run '^$$' -bench 'Canonical$$|ShortSeeds' -benchtime 50x -cpuprofile cmd/lockstep/default.pgo -o /dev/null ./sim/run

.PHONY: release
release: ## archives, wheels, npm packages, a jar and the Helm chart in dist/release, for all systems or PLATFORMS="linux/amd64 ..."
	GO=$(GO) packaging/release/build $(PLATFORMS)

.PHONY: release-test
release-test: ## install each file of a release for this machine without Go, and run a test with it
	GO=$(GO) OUT=dist/release-test packaging/release/build $$($(GO) env GOHOSTOS)/$$($(GO) env GOHOSTARCH)
	GO=$(GO) OUT=dist/release-test packaging/release/test

.PHONY: package
package: ## a static lockstepd and its Debian package, in dist/
	GO=$(GO) packaging/package

.PHONY: package-test
package-test: package ## install the package in a fresh Debian system, under systemd; needs root
	packaging/debian/test-package

.PHONY: cluster-test
cluster-test: package ## follow docs/cluster.md on three Debian systems with systemd; needs root
	packaging/debian/test-cluster

.PHONY: kafka-backup-test
kafka-backup-test: ## back up Apache Kafka, restore it for Lockstep and for Kafka, rebuild its directories in the simulator, and compare the console tools; needs Java and Maven
	GO=$(GO) KAFKA_LIB=$$(scripts/kafka-jars) scripts/go-test -run ApacheKafka ./cmd/lockstepd

.PHONY: rebalance-test
rebalance-test: ## grow a loaded cluster from three brokers to five and back, on Lockstep and, with Java and Maven, on Apache Kafka
	GO=$(GO) REBALANCE_LARGE=1 scripts/go-test -run GrowsToFive ./cmd/lockstepd
	GO=$(GO) KAFKA_LIB=$$(scripts/kafka-jars) scripts/go-test -run KafkaClusterIsRebalanced ./cmd/lockstepd

.PHONY: tiered-test
tiered-test: ## the S3 store, and three nodes through kill -9 and an outage, on a real S3 server; needs micromamba
	GO=$(GO) scripts/tiered-test

.PHONY: disk-test
disk-test: ## the disk's conformance test, and real nodes, on ext4 and XFS with bad sectors, failed fsyncs and power cuts; needs root
	GO=$(GO) scripts/disk-test

.PHONY: image
image: ## a container image, dist/lockstep-image.tar, that replaces apache/kafka; needs apt-get, but no container engine
	GO=$(GO) packaging/image/build

.PHONY: image-test
image-test: image ## run the image as testcontainers and compose files do, in bubblewrap; needs root
	packaging/image/test

.PHONY: engine-test
engine-test: image ## run the image in Podman, by compose and by testcontainers; needs root
	packaging/image/test-engine

.PHONY: kubernetes-test
kubernetes-test: image ## install, upgrade and grow the Helm chart and the manifest under load; needs root and micromamba
	GO=$(GO) packaging/kubernetes/test

.PHONY: manifest
manifest: ## generate packaging/kubernetes/lockstep.yaml from the Helm chart; needs micromamba or HELM
	packaging/helm/manifest

.PHONY: chart-test
chart-test: ## lint the Helm chart, test its values and how verdict reads them, and fail if the manifest is outdated
	GO=$(GO) packaging/helm/test

.PHONY: alerts-test
alerts-test: ## test the Prometheus rules with promtool, which is downloaded on Debian and Ubuntu
	scripts/alerts-test

.PHONY: lint
lint: vet chart-test ## also staticcheck on files that are newer than it, and actionlint; both are downloaded
	$(TOOL) actionlint
	GO=$(GO) scripts/lint

.PHONY: apidiff
apidiff: ## fail if the exported Go API breaks that of the last release, or has an unlisted addition; apidiff is downloaded
	GO=$(GO) scripts/apidiff

.PHONY: fmt
fmt: ## format the code
	gofmt -w .
