# Peili's commands. `make help` lists them.
SHELL := /bin/bash
.SHELLFLAGS := -euo pipefail -c
.DEFAULT_GOAL := help
.PHONY: help setup build package publish programs native arm64 crds chart docs manifests images deploy lint check test test-e2e test-k3s test-all audit demo bench soak simulate fuzz format check-format clean
# Steps of other targets, which `make help` does not list.
.PHONY: _package-here _lint-here _analyze _test-here _test-e2e-here _downloads-of-test _build-suites _run-bench

export DOTNET_CLI_TELEMETRY_OPTOUT := 1
export DOTNET_NOLOGO := 1

# .NET and the caches need a home folder, which users such as nobody do not have.
ifneq ($(shell test -w "$$HOME" && echo writable),writable)
export HOME := $(CURDIR)/artifacts/home
ifneq ($(shell mkdir -p "$(HOME)" 2>/dev/null; test -w "$(HOME)" && echo writable),writable)
$(error this user can write neither to a home folder nor to the checkout; make a copy that it owns)
endif
endif

# The built programs find an SDK outside of the standard folders only by this variable.
ifndef DOTNET_ROOT
export DOTNET_ROOT := $(shell dirname "$$(readlink -f "$$(command -v dotnet)" 2>/dev/null)")
endif

# The XDG specification ignores a relative path.
ifeq ($(filter /%,$(firstword $(XDG_CACHE_HOME))),)
unexport XDG_CACHE_HOME
endif

# A machine that cannot set itself up runs these targets in a container.
IN_CONTAINER = $(shell CONTAINER=$(CONTAINER) scripts/setup/in-container --needed $@ && echo yes)

REQUIRE_SDK := [[ $$(uname) == Linux ]] && dotnet --version >/dev/null 2>&1 || \
	{ echo "this needs Linux with the .NET 11 SDK (https://dot.net); make demo, lint, test, test-e2e and package also run with Docker alone" >&2; exit 69; }

BUILD := scripts/build/build-managed
PROGRAM_PROJECTS := Peili.NodeAgent Peili.Operator Peili.Kubectl

help: ## List the targets
	@awk -F ':.*## ' '/^[a-z0-9-]+:.*## / { printf "  make %-17s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

setup: ## Install what test-e2e, demo and benches need (packages of Debian or Ubuntu, as root or through sudo; Kubernetes, other containerd versions and clients into the cache)
	@$(REQUIRE_SDK)
	@scripts/setup/install-packages || [[ $$? == 69 ]] # without the packages, the tests that need them skip
	@scripts/setup/build-kubernetes
	@scripts/setup/fetch-kubectl
	@scripts/setup/fetch-containerd
	@scripts/setup/fetch-runc
	@scripts/setup/fetch-clients

build: ## Build everything, without the analyzers; artifacts/bin has the programs, which need .NET
	@$(BUILD)

programs: ## Compile the programs natively: artifacts/bin has one file each, which needs no .NET (ARCHITECTURE=arm64: artifacts/bin/arm64)
	@$(BUILD) $(PROGRAM_PROJECTS)
	@scripts/build/build-programs --native $(ARCHITECTURE)
	@ARCHITECTURE=$(ARCHITECTURE) scripts/build/build-images --docker-base || [[ $$? == 69 ]] # only the Dockerfile needs it

native: build ## Build everything, and compile the programs natively
	@scripts/build/build-programs --native

crds: ## Make crds/manifests and docs/reference/api.md from the records of crds/Peili.Crds
	@dotnet run --project crds/Peili.Crds.Generator --configuration Release --verbosity quiet -- crds/manifests docs/reference/api.md

# The tests that compare these pages with the code also write them.
docs: export PEILI_UPDATE_DOCS := 1
docs: ## Generate the options, the reasons and the compatibility of docs/reference from the programs and config/flavors
	@dotnet run --project tests/components/Peili.Flavors.Tests --configuration Release --verbosity quiet -- -noLogo -noColor -reporter quiet -class '*PageTests'
	@dotnet run --project tests/contracts/Peili.Docs.Tests --configuration Release --verbosity quiet -- -noLogo -noColor -reporter quiet -class '*.ReferenceTests' -class '*.ReasonTests'

chart: crds ## Make the Helm chart in config/chart, and config/legacy for Kubernetes before 1.25, from the same manifests as kustomize
	@dotnet run --project config/Peili.Chart.Generator --configuration Release --verbosity quiet -- config

manifests: chart ## Build dist/install.yaml, and dist/install-legacy.yaml for Kubernetes before 1.25
	@mkdir -p dist
	@scripts/release/manifests default >dist/install.yaml
	@scripts/release/manifests legacy >dist/install-legacy.yaml

images: programs ## Pack agent and operator as OCI archives in artifacts/images, without Docker (ARCHITECTURE=arm64; BASE_IMAGE= for another base than Debian's packages)
	@ARCHITECTURE=$(ARCHITECTURE) scripts/build/build-images

arm64: ## Compile for arm64 on another processor, pack the images, and start each program once under qemu
	@scripts/setup/install-packages native kubernetes arm64
	@$(MAKE) --no-print-directory images ARCHITECTURE=arm64
	@scripts/build/start-arm64

package: ## Put a release into dist/: manifests, Helm chart, images, archives of agent and kubectl plugin (ARCHITECTURES=amd64,arm64 are those of your nodes; REGISTRY=registry.example/team names the images)
	@$(if $(IN_CONTAINER),scripts/setup/in-container package,$(MAKE) --no-print-directory _package-here)

_package-here:
	@$(REQUIRE_SDK)
	@scripts/release/package --check
	@$(MAKE) --no-print-directory programs
	@scripts/release/package --compile
	@scripts/release/package

publish: ## Push the package's images and chart to REGISTRY=registry.example/team (OVERWRITE=yes moves tags; INSECURE=yes allows plain HTTP)
	@scripts/release/publish

deploy: ## Build the images and install Peili into kubectl's current context, without a registry or through REGISTRY=registry.example/team
	@scripts/release/deploy $(ARGS)

lint: ## Check the format, and build everything with the analyzers
	@$(if $(IN_CONTAINER),scripts/setup/in-container lint,$(MAKE) --no-print-directory _lint-here)

_lint-here:
	@$(REQUIRE_SDK)
	@$(MAKE) --no-print-directory --jobs=2 check-format _analyze

_analyze:
	@echo "== building with the analyzers; the first time takes minutes"
	@$(BUILD) --analyze

check: _lint-here ## Before a commit: lint what changed, and run its unit tests, the docs tests and one real pull in an outage
	@scripts/setup/fetch-containerd 2.1
	@scripts/setup/fetch-kubectl
	@scripts/test/check

test: ## Build, and run the short tests that need neither root nor system packages (ONLY=overlay,toml selects suites, ARGS="-method *Seed*" tests)
	@$(if $(IN_CONTAINER),scripts/setup/in-container test,$(MAKE) --no-print-directory _test-here)

test-e2e: ## Set up, and run the long and the end-to-end tests: native programs on real nodes and clusters (ONLY=pulls, ARGS="-method *skopeo*"; SHARD=1/4 runs a quarter)
	@$(if $(IN_CONTAINER),scripts/setup/in-container test-e2e,$(MAKE) --no-print-directory _test-e2e-here)

test-k3s: ## Run the Testcontainers tests on real k3s; needs only Docker and the internet (ARGS="-method *Loaded*")
	@set -f && scripts/demo/demo-docker --tests $(ARGS)

test-all: export PEILI_TEST_ALL := 1
test-all: export PEILI_TEST_BOTH := 1
test-all: test test-e2e ## Both, with repeats on further versions of containerd, Helm and Peili, with more nodes, and on clusters of kubeadm and minikube
	@echo "== all suites"
	@scripts/test/summarize-tests artifacts/test-logs/test artifacts/test-logs/test-e2e

# The downloads wait for the network while the build compiles.
_test-here:
	@$(REQUIRE_SDK)
	@scripts/test/run-tests --list >/dev/null
	@$(MAKE) --no-print-directory --jobs=2 _downloads-of-test _build-suites RUNNER=run-tests
	@set -f && scripts/test/run-tests $(ARGS)

_test-e2e-here:
	@$(REQUIRE_SDK)
	@scripts/test/run-e2e-tests --list >/dev/null
	@$(MAKE) --no-print-directory --jobs=2 setup _build-suites RUNNER=run-e2e-tests
	@set -f && scripts/test/run-e2e-tests $(ARGS)

_downloads-of-test:
	@scripts/setup/fetch-containerd 2.1
	@scripts/setup/fetch-kubernetes 1.34
	@scripts/setup/fetch-kubectl

# .ci/run sets PEILI_TEST_BUILT once lint has built everything. A suite's name is PROJECT or PROJECT+PART.
_build-suites:
	@$(if $(PEILI_TEST_BUILT),true,echo "== building" && $(BUILD) $(PROGRAM_PROJECTS) $$(scripts/test/$(RUNNER) --list | cut -d + -f 1))

audit: ## Fail if a dependency has a security advisory
	@dotnet restore Operator.sln --force --verbosity quiet -p:NuGetAudit=true -p:NuGetAuditMode=all

demo: ## Show what Peili does: nodes pull from each other, on k3s in Docker, or else on this machine (ARGS=--quick, ARGS=--help)
	@scripts/demo/demo $(ARGS)

bench: ## List the benchmarks, or run one and add its figures to artifacts/bench.json (ARGS=agent, ARGS="many --nodes 40")
	@scripts/test/list-benchmarks $(firstword $(ARGS))
	@$(if $(strip $(ARGS)),$(MAKE) --no-print-directory _run-bench)

_run-bench: setup native
	@artifacts/dotnet/bin/Peili.Bench/release/Peili.Bench $(ARGS)

soak: setup native ## Pull for 20 minutes while agents, containerds, links and the registry fail (ARGS="--seed 2 --rtt 30 --loss 0.01")
	@artifacts/dotnet/bin/Peili.Bench/release/Peili.Bench soak $(ARGS)

simulate: build ## Run the overlay's simulations, an hour and a half of one processor; writes artifacts/simulate.json
	@dotnet run --project tests/support/Peili.Overlay.Simulation --configuration Release --no-build -- artifacts

fuzz: build ## Fuzz what the network may send, and compare 10,000 folders of hosts with each containerd; PEILI_FUZZ_ROUNDS, PEILI_HOSTS_ROUNDS, PEILI_CONFIG_ROUNDS, PEILI_OUTAGE_ROUNDS, PEILI_INDEX_ROUNDS, PEILI_FETCH_ROUNDS, PEILI_IMAGESET_ROUNDS, PEILI_COVERAGE_WORKLOADS, PEILI_TEST_KILLS and PEILI_FUZZ_SEED set how long and repeat a run
	@export PEILI_FUZZ_ROUNDS=$${PEILI_FUZZ_ROUNDS:-5000000} PEILI_FUZZ_SEED=$${PEILI_FUZZ_SEED:-$$RANDOM}; \
	echo "PEILI_FUZZ_ROUNDS=$$PEILI_FUZZ_ROUNDS PEILI_FUZZ_SEED=$$PEILI_FUZZ_SEED"; \
	artifacts/dotnet/bin/Peili.Overlay.Tests/release/Peili.Overlay.Tests -noLogo -noColor -class '*FuzzTests' && \
	PEILI_HOSTS_ROUNDS=$${PEILI_HOSTS_ROUNDS:-10000} artifacts/dotnet/bin/Peili.Containerd.Tests/release/Peili.Containerd.Tests -noLogo -noColor -class '*HostsOracleTests' -class '*HostsHistoryPropertyTests' && \
	PEILI_CONFIG_ROUNDS=$${PEILI_CONFIG_ROUNDS:-2000} artifacts/dotnet/bin/Peili.Containerd.Tests/release/Peili.Containerd.Tests -noLogo -noColor -class '*MergeAgainstContainerdTests' && \
	PEILI_FETCH_ROUNDS=$${PEILI_FETCH_ROUNDS:-300} artifacts/dotnet/bin/Peili.Fetching.Tests/release/Peili.Fetching.Tests -noLogo -noColor -class '*DrawnFaultTests' -class '*BusyDayTests' && \
	PEILI_IMAGESET_ROUNDS=$${PEILI_IMAGESET_ROUNDS:-3000} artifacts/dotnet/bin/Peili.Operator.Tests/release/Peili.Operator.Tests -noLogo -noColor -class '*SetPlannerTests' && \
	PEILI_COVERAGE_WORKLOADS=$${PEILI_COVERAGE_WORKLOADS:-200} artifacts/dotnet/bin/Peili.Operator.Tests/release/Peili.Operator.Tests -noLogo -noColor -class '*DrawnClusterTests' && \
	PEILI_TEST_KILLS=$${PEILI_TEST_KILLS:-34} artifacts/dotnet/bin/Peili.Pulls.Tests/release/Peili.Pulls.Tests -noLogo -noColor -method '*.Killed_agent_leaves_no_wrong_snapshot*' && \
	PEILI_TEST_ALL=1 PEILI_OUTAGE_ROUNDS=$${PEILI_OUTAGE_ROUNDS:-2000} artifacts/dotnet/bin/Peili.Pulls.Tests/release/Peili.Pulls.Tests -noLogo -noColor -class '*DrawnOutageTests'
	PEILI_TEST_ALL=1 PEILI_INDEX_ROUNDS=$${PEILI_INDEX_ROUNDS:-300} artifacts/dotnet/bin/Peili.Pulls.Tests/release/Peili.Pulls.Tests -noLogo -noColor -class '*DrawnIndexTests'

# White space; the analyzers check the rest of the style, where a warning is an error.
FORMAT := . scripts/build/compiler-settings && dotnet format whitespace . --folder --exclude artifacts

format: ## Format the code
	@$(FORMAT)

check-format: ## Fail if `make format` would change a file
	@$(FORMAT) --verify-no-changes

clean: ## Remove everything that was built
	@rm -rf artifacts
