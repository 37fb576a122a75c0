# Peili's commands. `make help` lists them.
SHELL := /bin/bash
.SHELLFLAGS := -euo pipefail -c
.DEFAULT_GOAL := help
.PHONY: help setup tools build package programs native arm64 crds chart docs manifests images deploy check test test-all audit demo bench bench-operator bench-herd bench-worst bench-large bench-field bench-rollout bench-coverage bench-load soak simulate fuzz format check-format clean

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
ifneq ($(filter package test test-all,$(MAKECMDGOALS)),)
IN_CONTAINER := $(shell CONTAINER=$(CONTAINER) scripts/in-container --needed && echo yes)
endif

REQUIRE_SDK := [[ $$(uname) == Linux ]] && dotnet --version >/dev/null 2>&1 || \
	{ echo "this needs Linux with the .NET 10 SDK (https://dot.net); make demo, test and package also run with Docker alone" >&2; exit 69; }

# One compiler for all projects of a build, and not one a project; it ends by itself when it has nothing to do.
export UseSharedCompilation := true

# The compilers collect garbage less often with a young generation of 256 MiB.
DOTNET_BUILD := DOTNET_GCgen0size=10000000 dotnet build Operator.sln --configuration Release --verbosity quiet --nologo

help: ## List the targets
	@awk -F ':.*## ' '/^[a-z0-9-]+:.*## / { printf "  make %-17s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

setup: ## Install what build, tests, demo and benches need (packages of Debian or Ubuntu, as root or through sudo; Kubernetes, other containerd versions and clients into the cache)
	@$(REQUIRE_SDK)
	@scripts/install-packages || [[ $$? == 69 ]] # without the packages, the tests that need them skip
	@scripts/build-kubernetes
	@scripts/fetch-kubectl
	@scripts/fetch-containerd
	@scripts/fetch-clients

tools: setup ## The same as setup

build: ## Build everything; artifacts/bin has the programs, which need .NET
	@$(DOTNET_BUILD)

programs: ## Compile the programs natively: artifacts/bin has one file each, which needs no .NET (ARCHITECTURE=arm64: artifacts/bin/arm64)
	@$(DOTNET_BUILD:Operator.sln=Programs.slnf) -p:RunAnalyzers=false
	@scripts/build-programs --native $(ARCHITECTURE)

native: build ## Build everything, and compile the programs natively
	@scripts/build-programs --native

crds: ## Make crds/manifests and docs/api.md from the records of crds/Peili.Crds
	@dotnet run --project crds/Peili.Crds.Generator --configuration Release --verbosity quiet -- crds/manifests docs/api.md

# The tests that compare these pages with the code also write them.
docs: export PEILI_UPDATE_DOCS := 1
docs: ## Generate docs/options.md and docs/reasons.md from the programs, docs/compatibility.md and the tables of docs/flavors from config/flavors
	@dotnet run --project tests/Peili.Flavors.Tests --configuration Release --verbosity quiet -- -noLogo -noColor -reporter quiet -class '*PageTests'
	@dotnet run --project tests/Peili.Docs.Tests --configuration Release --verbosity quiet -- -noLogo -noColor -reporter quiet -class '*.ReferenceTests' -class '*.ReasonTests'

chart: crds ## Make the Helm chart in config/chart, and config/legacy for Kubernetes before 1.25, from the same manifests as kustomize
	@dotnet run --project config/Peili.Chart.Generator --configuration Release --verbosity quiet -- config

manifests: chart ## Build dist/install.yaml, and dist/install-legacy.yaml for Kubernetes before 1.25
	@mkdir -p dist
	@scripts/manifests default >dist/install.yaml
	@scripts/manifests legacy >dist/install-legacy.yaml

images: programs ## Pack agent and operator as OCI archives in artifacts/images, without Docker (ARCHITECTURE=arm64; BASE_IMAGE= for another base than Debian's packages)
	@ARCHITECTURE=$(ARCHITECTURE) scripts/build-images

arm64: ## Compile for arm64 on another processor, pack the images, and start each program once under qemu
	@scripts/install-packages native kubernetes arm64
	@$(MAKE) --no-print-directory images ARCHITECTURE=arm64
	@scripts/start-arm64

package: ## Put a release into dist/: manifests, Helm chart, images, archives of agent and kubectl plugin (REGISTRY=registry.example/team names the images)
ifdef IN_CONTAINER
	@scripts/in-container package
else
	@$(REQUIRE_SDK)
	@scripts/package --check
	@$(MAKE) --no-print-directory programs
	@scripts/package
endif

deploy: ## Build the images and install Peili into kubectl's current context, without a registry or through REGISTRY=registry.example/team
	@scripts/deploy $(ARGS)

check: ## Before a commit: build what changed, and run its unit tests, the docs tests and one real pull in an outage
	@$(REQUIRE_SDK)
	@scripts/fetch-containerd 2.1
	@scripts/fetch-kubectl
	@$(MAKE) --no-print-directory --jobs=2 check-format build
	@scripts/check

# The set-up waits for the network while the build compiles.
test: ## Set up, run the tests, and report what this machine could not test (ONLY=pulls selects suites, ARGS="-method *skopeo*" tests)
ifdef IN_CONTAINER
	@scripts/in-container test
else
	@$(REQUIRE_SDK)
	@scripts/run-tests --list >/dev/null
	@$(MAKE) --no-print-directory --jobs=2 setup check-format build
	@set -f && scripts/run-tests $(ARGS)
endif

test-all: export PEILI_TEST_ALL := 1
test-all: test ## The same, with repeats on further versions of containerd, Helm and Peili, with more nodes, and on clusters of kubeadm and minikube

audit: ## Fail if a dependency has a security advisory
	@dotnet restore Operator.sln --force --verbosity quiet -p:NuGetAudit=true -p:NuGetAuditMode=all

demo: ## Show what Peili does: nodes pull from each other, on k3s in Docker, or else on this machine (ARGS=--quick, ARGS=--help)
	@scripts/demo $(ARGS)

bench: setup native ## Measure the agent; writes artifacts/bench.json (ARGS=light, serve, metrics, pair, miss, keep, burst or healthy: only that)
	@artifacts/dotnet/bin/Peili.Bench/release/Peili.Bench $(ARGS)

bench-operator: setup native ## Measure the operator with 5,000 nodes and 10,000 workloads (ARGS="workloads [nodes]": only those)
	@artifacts/dotnet/bin/Peili.Bench/release/Peili.Bench $(or $(ARGS),operator)

bench-herd: setup native ## Measure eight nodes that want one new image, with agents and without; adds to artifacts/bench.json (ARGS="--containerd 2.1 --pieces")
	@artifacts/dotnet/bin/Peili.Bench/release/Peili.Bench herd $(ARGS)

bench-worst: setup native ## Measure a pull with and without an agent, for each of a table of faults (ARGS="--containerd 2.1 --pieces")
	@artifacts/dotnet/bin/Peili.Bench/release/Peili.Bench worst $(ARGS)

bench-large: setup native ## Measure blobs of gigabytes: from several nodes at once, on eight nodes that want them at once, unpacking, staging, and a model on small disks; adds to artifacts/bench.json (ARGS="--containerd 2.1 --megabytes 500 --only sources")
	@artifacts/dotnet/bin/Peili.Bench/release/Peili.Bench large $(ARGS)

bench-field: setup native ## Measure pulls over four kinds of network, with agents and without (ARGS="--only edge.layers5")
	@artifacts/dotnet/bin/Peili.Bench/release/Peili.Bench field $(ARGS)

bench-rollout: setup native ## Measure a DaemonSet's rollout of a large image: without Peili, with the mirror, with staging (ARGS="--nodes 5")
	@artifacts/dotnet/bin/Peili.Bench/release/Peili.Bench rollout $(ARGS)

bench-coverage: setup native ## Measure kubectl peili coverage for 2,000 images
	@artifacts/dotnet/bin/Peili.Bench/release/Peili.Bench coverage $(ARGS)

bench-load: setup native ## Measure kubectl peili load: 500 MB against the bare upload, a pushed rebuild, and 600 images (ARGS="--megabytes 100 --images 100")
	@artifacts/dotnet/bin/Peili.Bench/release/Peili.Bench load $(ARGS)

soak: setup native ## Pull for 20 minutes while agents, containerds, links and the registry fail (ARGS="--seed 2 --rtt 30 --loss 0.01")
	@artifacts/dotnet/bin/Peili.Bench/release/Peili.Bench soak $(ARGS)

simulate: build ## Run the overlay's simulations, an hour and a half of one processor; writes artifacts/simulate.json
	@dotnet run --project tests/Peili.Overlay.Simulation --configuration Release --no-build -- artifacts

fuzz: build ## Fuzz what the network may send, and compare 10,000 folders of hosts with each containerd; PEILI_FUZZ_ROUNDS, PEILI_HOSTS_ROUNDS, PEILI_CONFIG_ROUNDS, PEILI_OUTAGE_ROUNDS, PEILI_FETCH_ROUNDS, PEILI_IMAGESET_ROUNDS, PEILI_COVERAGE_WORKLOADS, PEILI_TEST_KILLS and PEILI_FUZZ_SEED set how long and repeat a run
	@export PEILI_FUZZ_ROUNDS=$${PEILI_FUZZ_ROUNDS:-5000000} PEILI_FUZZ_SEED=$${PEILI_FUZZ_SEED:-$$RANDOM}; \
	echo "PEILI_FUZZ_ROUNDS=$$PEILI_FUZZ_ROUNDS PEILI_FUZZ_SEED=$$PEILI_FUZZ_SEED"; \
	artifacts/dotnet/bin/Peili.Overlay.Tests/release/Peili.Overlay.Tests -noLogo -noColor -class '*FuzzTests' && \
	PEILI_HOSTS_ROUNDS=$${PEILI_HOSTS_ROUNDS:-10000} artifacts/dotnet/bin/Peili.Containerd.Tests/release/Peili.Containerd.Tests -noLogo -noColor -class '*HostsOracleTests' && \
	PEILI_CONFIG_ROUNDS=$${PEILI_CONFIG_ROUNDS:-2000} artifacts/dotnet/bin/Peili.Containerd.Tests/release/Peili.Containerd.Tests -noLogo -noColor -class '*MergeAgainstContainerdTests' && \
	PEILI_FETCH_ROUNDS=$${PEILI_FETCH_ROUNDS:-300} artifacts/dotnet/bin/Peili.Fetching.Tests/release/Peili.Fetching.Tests -noLogo -noColor -class '*DrawnFaultTests' && \
	PEILI_IMAGESET_ROUNDS=$${PEILI_IMAGESET_ROUNDS:-3000} artifacts/dotnet/bin/Peili.Operator.Tests/release/Peili.Operator.Tests -noLogo -noColor -class '*SetPlannerTests' && \
	PEILI_COVERAGE_WORKLOADS=$${PEILI_COVERAGE_WORKLOADS:-200} artifacts/dotnet/bin/Peili.Operator.Tests/release/Peili.Operator.Tests -noLogo -noColor -class '*DrawnClusterTests' && \
	PEILI_TEST_KILLS=$${PEILI_TEST_KILLS:-34} artifacts/dotnet/bin/Peili.Pulls.Tests/release/Peili.Pulls.Tests -noLogo -noColor -method '*.Killed_agent_leaves_no_wrong_snapshot*' && \
	PEILI_OUTAGE_ROUNDS=$${PEILI_OUTAGE_ROUNDS:-2000} artifacts/dotnet/bin/Peili.Pulls.Tests/release/Peili.Pulls.Tests -noLogo -noColor -class '*DrawnOutageTests'

# White space; the build checks the rest of the style, where a warning is an error.
FORMAT := dotnet format whitespace . --folder --exclude artifacts

format: ## Format the code
	@$(FORMAT)

check-format: ## Fail if `make format` would change a file
	@$(FORMAT) --verify-no-changes

clean: ## Remove everything that was built
	@rm -rf artifacts
