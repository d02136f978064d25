# Requires Go, git, make and a C compiler. tools/tool.sh gets the other tools, and tools/setup.sh installs Debian packages.

SHELL := /bin/bash
.SHELLFLAGS := -euo pipefail -c
.DEFAULT_GOAL := help
MAKEFLAGS += --no-print-directory

# The lab and apt-get need these directories. On Debian, a user's PATH lacks them, also if sudo passes it on.
ifeq ($(filter /usr/sbin,$(subst :, ,$(PATH))),)
export PATH := $(PATH):/usr/sbin:/sbin
endif

# Programs, tests and tools are compiled with the same settings, so that each package is compiled only once. The race detector is the exception.
export CGO_ENABLED := 0
# The linker drops the information for debuggers anyway, so the compiler need not write it.
SHARED_FLAGS := -trimpath -gcflags=all=-dwarf=false
export GOFLAGS := $(filter-out $(SHARED_FLAGS),$(shell go env GOFLAGS 2>/dev/null || true)) $(SHARED_FLAGS)
# Compiler and linker spend much of their time on collecting garbage. These settings are not
# exported, because the programs in a lab must run with their own.
FAST_GC := GOGC=800 GOMEMLIMIT=1500MiB
GO := $(FAST_GC) go
# Like "go test", but a skipped test fails the run unless e2e/skips.txt has a reason for it.
GO_TEST := "$(CURDIR)/tools/go-test.sh" -vet=off -timeout 30m
# The test cache notices no change outside a module, but the tests of e2e and tools read the chart,
# the manifests and the manual.
UNCACHED := -count=1

# The version is the image tag in config/default/kustomization.yaml.
VERSION := $(shell sed -n 's/.*newTag: &version //p' config/default/kustomization.yaml)
# The full hash, because the length of an abbreviated one depends on the clone.
COMMIT  := $(shell git describe --always --dirty --exclude '*' --abbrev=40 2>/dev/null || echo unknown)
# Images use the commit time as their creation time, so that the same commit always gives the same digest.
EPOCH   := $(shell git log -1 --format=%ct 2>/dev/null || echo 0)

IMAGES  := ghcr.io/herald-lb
PACKAGE := github.com/herald-lb/herald/internal/process/version
LINK    := -s -w -X $(PACKAGE).Version=$(VERSION) -X $(PACKAGE).Commit=$(COMMIT)
STATIC  := CGO_ENABLED=0 $(GO) build -trimpath -buildvcs=false -ldflags "$(LINK)"

# Platforms of released images.
PLATFORMS := linux/amd64 linux/arm64 linux/arm/v7 linux/ppc64le linux/riscv64 linux/s390x
# Platforms of kubectl-herald.
PLUGIN_PLATFORMS := linux/amd64 linux/arm64 darwin/amd64 darwin/arm64 windows/amd64 windows/arm64
# Where `make binaries` writes the programs.
BIN := build/bin

# Duration of each fuzz target.
FUZZTIME ?= 30s
# Packages without goroutines. The race detector would find nothing in them, and would slow down their many random tests.
# tools/repocheck restricts their imports, but does not check that they start no goroutines.
PURE := ./internal/apiaddress ./internal/config ./internal/deadpods ./internal/diagnosis \
	./internal/diagnosis/doctor ./internal/diagnosis/prediction ./internal/diagnosis/proposal \
	./internal/diagnosis/reach ./internal/fitness ./internal/ipam ./internal/lb \
	./internal/l2/conflict ./internal/l2/grading ./internal/l2/holders ./internal/alive/liveness \
	./internal/l2/ownership ./internal/l2/simulator ./internal/outlook ./internal/plan \
	./internal/report ./internal/report/event ./internal/secondchance
# The tests of CRDs and manifests run no goroutine of Herald either.
WITHOUT_RACE := $(PURE) ./api ./config
# All packages but ./api, whose tests compile large parts of the API server. test-pure runs those.
UNIT_TESTS := ./cmd/... ./config ./controller/... ./internal/... ./speaker/...
# Kubernetes versions of the lab (e2e/lab/binaries), besides the one that it usually runs.
OLDEST_KUBERNETES := 1.31
NEWEST_KUBERNETES := 1.37

CONTROLLER_GEN  = "$$(tools/tool.sh controller-gen)"
KUSTOMIZE       = "$$(tools/tool.sh kustomize)"
CHART          := config/charts/herald

# After "sudo make", the user gets the files that root has written. The outermost make sees to that.
ifdef SUDO_UID
ifeq ($(MAKELEVEL),0)
SHELL := tools/sudo-shell.sh
endif
endif

##@ Install

.PHONY: deploy push archives deploy-archives undeploy
deploy: ## Build and push the images, and install or upgrade Herald in the current context: IMAGES=registry.example.org/herald
push: ## Build and push the images, and write files for Helm and kustomize into build/install: IMAGES=...
archives: ## Without a registry: write the images and files for Helm and kustomize into build/install
deploy-archives: ## Install or upgrade Herald after you have imported the archives on the nodes
undeploy: ## Remove Herald from the current context; PURGE=yes also deletes the CRDs and all pools

# These targets also run on macOS, with GNU make 3.81. The page Start describes the settings. They count only on the command line: IMAGES and
# PLATFORMS have defaults for releases, and a PURGE in the environment must not delete anything.
DEPLOY_SETTINGS := IMAGES PLATFORMS CONTEXT TIMEOUT INSECURE MIGRATE PURGE
deploy push archives deploy-archives undeploy:
	@echo "Building the installer (the first time takes a few minutes)"
	@cd tools && GOOS= GOARCH= CGO_ENABLED=0 $(GO) build -trimpath -buildvcs=false -ldflags "-s -w" -o ../build/bin/ ./deploy
	@build/bin/deploy $@ VERSION=$(VERSION) COMMIT=$(COMMIT) EPOCH=$(EPOCH) "LDFLAGS=$(LINK)" \
		$(foreach name,$(DEPLOY_SETTINGS),$(if $(findstring command line,$(origin $(name))),"$(name)=$($(name))"))

##@ Build

.PHONY: help
help: ## List the targets (default)
	@awk 'BEGIN { FS = ":.*## " } /^##@/ { print "\n" substr($$0, 5) } /^[a-z0-9-]+:.*## / { printf "  %-16s %s\n", $$1, $$2 }' Makefile

.PHONY: build
build: binaries ## Build the static binaries into build/bin: controller, speaker, herald-filter, kubectl-herald, lab
	$(STATIC) -o build/bin/ ./cmd/kubectl-herald
	cd e2e && $(STATIC) -o ../build/bin/ ./cmd/lab

.PHONY: binaries
binaries:
	$(STATIC) -o $(BIN)/ ./controller ./speaker ./cmd/herald-filter

.PHONY: image
image: image-archives ## Write OCI archives into build/images; also build docker or podman images if one is running
	tools/engine-image.sh $(IMAGES) $(VERSION) $(COMMIT)

# The lab (the test cluster in e2e/) loads these images. No container engine is necessary to build them.
.PHONY: image-archives
image-archives: binaries
	$(call write-images,build/images,build/bin)

# $(call write-images,DIR,BINS) writes image archives into DIR. BINS are directories; each contains the programs for one platform.
define write-images
	mkdir -p $(1)
	cd tools && $(GO) build -o ../build/bin/ ./ociimage
	build/bin/ociimage -path /controller -user 65534:65534 -name $(IMAGES)/controller:$(VERSION) \
		-commit $(COMMIT) -epoch $(EPOCH) -output $(1)/controller.tar $(addsuffix /controller,$(2))
	build/bin/ociimage -path /speaker -user 0:0 -name $(IMAGES)/speaker:$(VERSION) \
		-commit $(COMMIT) -epoch $(EPOCH) -output $(1)/speaker.tar $(addsuffix /speaker,$(2)) $(addsuffix /herald-filter,$(2))
endef

.PHONY: release
release: ## Write the files of release VERSION into dist/: images, manifests, chart, plugin, SBOMs and checksums
	rm -rf dist build/release
	$(foreach platform,$(PLATFORMS),$(call build-for,$(subst /, ,$(platform)),build/release/$(platform)))
	$(call write-images,dist,$(PLATFORMS:%=build/release/%))
	$(foreach platform,$(PLUGIN_PLATFORMS),$(call build-plugin-for,$(subst /, ,$(platform))))
	tools/release.sh $(IMAGES) $(VERSION) $(EPOCH)

# The workflow Release runs "release" and these targets, in this order. PUBLISH_TO is the repository that gets the images and the chart.
PUBLISH_TO := $(IMAGES)

.PHONY: release-packages
release-packages:
	tools/setup.sh qemu-aarch64:qemu-user skopeo:skopeo

.PHONY: release-check
release-check:
	tools/vulnerabilities.sh --required .
	cd e2e && go test -tags e2e -vet=off -count=1 -v -run TestProgramsStartOnOtherArchitectures ./tests/release

.PHONY: release-push release-pull release-sign release-announce
release-push release-pull release-sign release-announce:
	tools/publish.sh $(@:release-%=%) $(PUBLISH_TO) $(VERSION)

# $(call build-for,OS ARCHITECTURE [VARIANT],DIR) writes the programs for a platform into DIR.
define build-for
	GOOS=$(word 1,$(1)) GOARCH=$(word 2,$(1)) GOARM=$(patsubst v%,%,$(word 3,$(1))) $(MAKE) binaries BIN=$(2)

endef

# $(call build-plugin-for,OS ARCHITECTURE) writes kubectl-herald for a platform into build/release/plugin/OS-ARCHITECTURE.
define build-plugin-for
	GOOS=$(word 1,$(1)) GOARCH=$(word 2,$(1)) $(STATIC) -o build/release/plugin/$(word 1,$(1))-$(word 2,$(1))/ ./cmd/kubectl-herald

endef

.PHONY: generate
generate: ## Generate the deepcopy functions and CRDs from the types in api/
	$(CONTROLLER_GEN) object paths=./api/...
	$(CONTROLLER_GEN) crd paths=./api/... output:crd:dir=config/crd/bases

.PHONY: manifests
manifests: ## Render config/manifests from the kustomize bases
	mkdir -p config/manifests
	$(KUSTOMIZE) build config/default --output config/manifests/herald.yaml
	$(KUSTOMIZE) build config/migration --output config/manifests/herald-migration.yaml
	$(KUSTOMIZE) build config/prometheus --output config/manifests/herald-prometheus.yaml
	$(KUSTOMIZE) build config/networkpolicies --output config/manifests/herald-networkpolicies.yaml

# The chart needs copies of the CRDs, roles and other files in config/, because templates can read only files in the chart.
# Templates cannot read the chart's own values.yaml as a file, so this target also copies it into files/.
.PHONY: chart
chart: ## Copy CRDs, roles, webhook and dashboard from config/ into the chart
	mkdir -p $(CHART)/files/rbac $(CHART)/charts/crds/templates
	$(KUSTOMIZE) build config/charts/crds | sed 's/namespace: metallb-system$$/namespace: {{ .Release.Namespace }}/' >$(CHART)/charts/crds/templates/crds.yaml
	cp config/rbac/{controller,api-server-address,speaker,metrics-reader}.yaml $(CHART)/files/rbac
	cp config/deadpods/rbac.yaml $(CHART)/files/rbac/dead-pods.yaml
	cp config/deadpods/policy.yaml $(CHART)/files/deadpods-policy.yaml
	cp config/deadpods/endpoints-policy.yaml $(CHART)/files/deadendpoints-policy.yaml
	cp config/controllers/excludel2.yaml config/rbac/{controller,speaker}-policy.yaml config/webhook/webhook.yaml $(CHART)/files
	cp config/dashboards/herald.json $(CHART)/files/dashboard.json
	cp $(CHART)/values.yaml $(CHART)/files/values.yaml
	sed -i -e 's/^version: .*/version: $(VERSION:v%=%)/' -e 's/^appVersion: .*/appVersion: $(VERSION)/' $(CHART)/Chart.yaml

# Where `make reference` writes the pages.
REFERENCE := website/content/docs

.PHONY: reference
reference: binaries ## Generate the reference pages of the manual from the code, the manifests and the chart
	$(GO) build -C tools -o ../build/bin/ ./reference
	build/bin/reference $(BIN)/controller $(BIN)/speaker $(REFERENCE)

.PHONY: clean
clean: ## Remove build/ and dist/
	rm -rf build dist

.PHONY: clean-lab
clean-lab: need-root ## Delete all clusters of the lab, their files, and the programs that lab and checks have cached (root)
	cd e2e && go run ./cmd/lab purge
	rm -rf "$${XDG_CACHE_HOME:-$$HOME/.cache}/herald-tools"

.PHONY: website
website: ## Build the documentation site into build/website; BASE_URL is where it will be served
	tools/website.sh

.PHONY: screenshots
screenshots: test-website ## Put new pictures of "kubectl herald ui" into the documentation
	cp build/screenshots/ui-light.png build/screenshots/ui-dark.png website/static/images

##@ Test

.PHONY: need-go need-root need-cluster
need-go:
	@tools/preflight.sh go "$(MAKECMDGOALS)"
need-root:
	@tools/preflight.sh root "$(MAKECMDGOALS)"
need-cluster: need-go
	@tools/preflight.sh cluster "$(MAKECMDGOALS)" || \
		{ echo '"make test" runs the unit tests without a cluster.' >&2; exit 1; }

.PHONY: test
test: need-go ## Run the unit tests; as root, also build Herald and cut the power of a node in one cluster
	@if reason=$$(tools/preflight.sh cluster test 2>&1); then \
		tools/steps.sh prepare test-unit test-smoke; \
	else \
		tools/steps.sh compile test-unit && \
		echo "The unit tests pass. Left out: the failover in a cluster. $$reason"; \
	fi

.PHONY: check
check: need-cluster test ## Run "make test", lint, the full unit tests, and one lab test of each capability (root)
	@$(MAKE) check-rest

.PHONY: check-rest
check-rest:
	@tools/steps.sh lint test-pure-tools test-race test-website test-e2e

# The tests of the tools use only one core. Both targets need gotestsum, so it is built first.
.PHONY: test-pure-tools
test-pure-tools:
	@tools/tool.sh gotestsum >/dev/null
	@$(MAKE) -j2 --output-sync=target test-pure test-tools

.PHONY: test-all
test-all: $(if $(filter fuzz,$(SUITE)),need-go,need-cluster)
test-all: ## Run "make check" and all long suites; SUITE=NAME runs only one: fuzz, oldest, newest, or one in e2e/suites.txt (root)
ifeq ($(SUITE),)
	@tools/steps.sh --keep-going check fuzz test-suites test-oldest test-newest
else ifeq ($(SUITE),fuzz)
	$(MAKE) fuzz
else ifneq ($(filter oldest newest,$(SUITE)),)
	$(MAKE) test-$(SUITE)
else
	$(MAKE) test-suites
endif

# The nightly run has a job for each of these. The output has the form of $GITHUB_OUTPUT.
.PHONY: suite-names
suite-names:
	@awk 'BEGIN { printf "suites=[\"fuzz\", \"oldest\", \"newest\"" } !/^#/ { printf ", \"%s\"", $$1 } END { print "]" }' e2e/suites.txt

# Downloads mostly wait, so they run beside the compiler.
.PHONY: prepare
prepare:
	@echo "Compiling Herald, and getting the programs of the cluster"
	@$(MAKE) --silent -j3 lab-programs build image-archives

.PHONY: compile
compile:
	$(GO) build ./internal/...

.PHONY: lab-programs
lab-programs:
	[ "$$(id -u)" != 0 ] || tools/modules.sh
	[ "$$(id -u)" != 0 ] || { tools/setup.sh basic && cd e2e && $(GO) run ./cmd/lab-programs; }

# Only root can install packages. The test of the alerts needs promtool.
.PHONY: packages
packages:
	[ "$$(id -u)" != 0 ] || tools/setup.sh

# Some tests mostly wait for timers, so more of them run at once than the machine has cores.
.PHONY: test-unit
test-unit: need-go ## Run the unit tests of controller, speaker and plugin, with few random cases: no root, no network
	$(GO) test -short -vet=off -timeout 30m -p $$(($$(nproc) + 1)) -parallel 8 $(UNIT_TESTS)

# Together, this target and test-race run each unit test in its full form.
.PHONY: test-pure
test-pure: packages ## Run the tests of the pure packages and manifests with all random cases, the search, and the prices of the simulator
	GOGC=400 $(GO_TEST) $(WITHOUT_RACE)

.PHONY: test-smoke
test-smoke: prepare
	cd e2e && go test -tags e2e -vet=off -count=1 -v ./tests/smoke

.PHONY: test-race
test-race: packages
	CGO_ENABLED=1 $(FAST_GC) $(GO_TEST) -race $$(go list ./... | grep -vxF "$$(go list $(WITHOUT_RACE))")
	cd e2e && CGO_ENABLED=1 $(FAST_GC) $(GO_TEST) $(UNCACHED) -race ./...

.PHONY: test-tools
test-tools:
	cd tools && $(FAST_GC) $(GO_TEST) $(UNCACHED) $$(go list ./... | grep -v /repocheck)
	cd tools/helm && $(FAST_GC) $(GO_TEST) $(UNCACHED) ./...
	cd tools/website && $(FAST_GC) $(GO_TEST) $(UNCACHED) ./...

.PHONY: test-website
test-website: website ## Test the website and the page of the plugin in Chromium; screenshots are in build/screenshots
	tools/setup.sh chromium:chromium node:nodejs npm:npm
	cd tools/website/browser && PLAYWRIGHT_SKIP_BROWSER_DOWNLOAD=1 npm ci --ignore-scripts --no-audit --no-fund --silent
	cd tools/website/browser && CHROMIUM=$$(command -v chromium) node --test
	CHROMIUM=$$(command -v chromium) $(GO_TEST) -count=1 -run TestPagesInABrowser ./cmd/kubectl-herald
	@grep -o '10,000 Services: .*' build/screenshots/status.txt

.PHONY: test-e2e
test-e2e: prepare packages ## Run one end-to-end test of each capability, in clusters of network namespaces (root)
	tools/e2e.sh quick

.PHONY: test-suites
test-suites: prepare packages
	tools/e2e.sh full $(SUITE)

.PHONY: test-oldest
test-oldest:
	HERALD_LAB_KUBERNETES=$(OLDEST_KUBERNETES) $(MAKE) test-e2e

.PHONY: test-newest
test-newest:
	HERALD_LAB_KUBERNETES=$(NEWEST_KUBERNETES) $(MAKE) test-e2e

# go test gets no package argument here. With one, it would hide the output of a test that passes.
.PHONY: interop
interop: ## Test BGP with FRR, BIRD, GoBGP, OpenBGPD and ExaBGP, and write the result into the documentation (root)
	cd e2e/tests/interop && go test -tags e2e -count=1 -run TestMatrix -update

.PHONY: conformance
conformance: image-archives ## Run Kubernetes' own specs for LoadBalancer Services over layer 2 and BGP; options: CONFORMANCE="-only UDP" (root)
	cd e2e && go run ./cmd/conformance $(CONFORMANCE)

.PHONY: fuzz
fuzz: ## Run each fuzz target for FUZZTIME (default 30s)
	tools/fuzz.sh $(FUZZTIME)

.PHONY: bench
bench: build image-archives ## Measure this commit beside an earlier one, and update the page Numbers (root); options: BENCH="-only idle,assign"
	cd e2e && go run ./cmd/bench $(BENCH)

.PHONY: bench-go
bench-go: ## Run the Go benchmarks of single packages
	go test -run '^$$' -bench . -benchmem ./...
	cd e2e && go test -run '^$$' -bench . -benchmem ./tests/gobgp

SEEDS ?= 5000
SIMULATOR = cd internal/l2/simulator && go test -vet=off -count=1 -timeout 0 -v

.PHONY: simulate
simulate: ## Check the prices of layer 2, then simulate new seeds for 10 minutes; options: SEED=N, SIMULATE="-for 1h -first N -store testdata"
	$(SIMULATOR) $(if $(SEED),-run '^TestStory$$' -seed $(SEED),-run '^Test(FixedSeeds|KnownFailures|NewSeeds)$$' -for 10m -first $$(date +%s)000000) $(SIMULATE)

.PHONY: prices
prices: ## Print the simulator's broken connections and dark time for the seeds 1 to SEEDS
	$(SIMULATOR) -run '^TestNewSeeds$$' -seeds $(SEEDS) $(SIMULATE)

.PHONY: record-prices
record-prices: ## Record the prices of the simulator's fixed seeds
	$(SIMULATOR) -run '^TestFixedSeeds$$' -update

.PHONY: search
search: ## Check the protocol of holders in all states, with wider bounds than "make check" (about 3 minutes)
	go test -vet=off -count=1 -timeout 15m -v -run '^TestAllReachableStates$$' ./internal/l2/holders -wide

.PHONY: chaos
chaos: build ## Inject 1,000 faults while Services change, and check all guarantees; options: CHAOS="-seed N -faults N" (root)
	cd e2e && go run ./cmd/chaos $(CHAOS)

##@ Demo

.PHONY: demo
demo: need-cluster ## Create a cluster, install Herald and show a failover; the cluster stays up (root)
	@tools/steps.sh prepare demo-cluster

.PHONY: demo-cluster
demo-cluster:
	@cd e2e && go run ./cmd/demo

.PHONY: demo-down
demo-down: need-root ## Delete the cluster of the demo (root)
	@cd e2e && go run ./cmd/lab down

##@ Lint

.PHONY: lint
lint: lint-go lint-repository lint-generated lint-workflows lint-vulnerabilities
lint: ## Check formatting, code, imports, documents, generated files, workflows and vulnerabilities

.PHONY: format
format: ## Format the Go code with gofumpt
	tools/lint.sh fmt

.PHONY: lint-go
lint-go:
	tools/lint.sh run

.PHONY: lint-repository
lint-repository:
	cd tools && go test $(UNCACHED) ./repocheck

.PHONY: lint-generated
lint-generated:
	tools/fresh.sh

# The workflows run only on GitHub, so no test covers them.
.PHONY: lint-workflows
lint-workflows:
	"$$(tools/tool.sh actionlint)" -shellcheck= -pyflakes=

.PHONY: lint-vulnerabilities
lint-vulnerabilities:
	tools/vulnerabilities.sh . e2e

# The workflows need this on machines that have only conda. With micromamba, Kubernetes and the large tools come prebuilt.
.PHONY: micromamba
micromamba:
	command -v micromamba || { conda create --yes --quiet --prefix "$$HOME/micromamba-program" --override-channels --channel conda-forge micromamba && \
		sudo ln -s "$$HOME/micromamba-program/bin/micromamba" /usr/local/bin/; }
