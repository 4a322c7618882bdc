# SPDX-License-Identifier: Apache-2.0
# `make help` lists the targets. Everything runs from the checkout; built
# servers are kept outside it, under $CLUSTERUP_CACHE (~/.cache/clusterup).

SHELL := /bin/bash
.SHELLFLAGS := -euo pipefail -c
.DEFAULT_GOAL := help
export GOTOOLCHAIN := local
# No C compiler is needed, and the binary runs on any Linux.
export CGO_ENABLED := 0
# git may refuse a clone that another user owns; the version is passed below. Builds
# and tests share compiled packages only with the same flags, and the standard library with
# the servers. Debug information takes a tenth of the time.
export GOFLAGS := $(strip $(GOFLAGS) -buildvcs=false -trimpath -gcflags=all=-dwarf=false)
# Debian's su without a dash omits these, where the programs for nodes are.
export PATH := $(PATH):/usr/sbin:/sbin
# Go and the caches need it.
export HOME := $(or $(HOME),$(shell echo ~))
# Checks run before anything is built, and servers are built alone.
.NOTPARALLEL:

VERSION := $(shell git -c safe.directory='$(CURDIR)' describe --tags --always --dirty 2>/dev/null || echo unversioned)
LDFLAGS := -s -w -X clusterup.dev/clusterup/internal/cli.version=$(VERSION)
ENV ?= local

##@ Use

.PHONY: up
up: preflight packages servers ## Build everything and create the environment "local"
	./bin/clusterup create $(ENV) --yes

.PHONY: down
down: build ## Destroy the environment "local" and all its data
	./bin/clusterup destroy $(ENV) --yes --purge

##@ Build

.PHONY: preflight
preflight: ## Check whether this machine can run a local environment
	@hack/preflight.sh

.PHONY: packages
packages: ## Install missing Debian packages
	@hack/packages.sh

.PHONY: browser
browser: ## Install Chromium and Git, which tests need
	@hack/packages.sh chromium git

# Most of the standard library that clusterup needs is compiled while modules are downloaded.
# Where servers have to be compiled, their modules are downloaded while clusterup is compiled.
.PHONY: modules
modules:
	@(go build net/http/httputil >/dev/null 2>&1 </dev/null &)
	@[ -e bin/servers ] || getent hosts dl.k8s.io >/dev/null || \
		(cd tools/servers && go list -e -tags=minimal -deps ./... tool >/dev/null 2>&1 </dev/null &)

.PHONY: servers
servers: modules build ## Download the servers of the local environment, or compile them
	@hack/servers.sh bin/servers '$(CLUSTERUP_SERVERS)'

.PHONY: build
build modules: export GOGC := off
build modules: export GOMEMLIMIT := 1GiB
build: ## Build ./bin/clusterup
	@mkdir -p bin
	go build -trimpath -ldflags '$(LDFLAGS)' -o bin/clusterup ./cmd/clusterup

.PHONY: image
image: build ## Write bin/clusterup-image.tar, the image of clusterup for your registry
	./bin/clusterup local image bin/clusterup-image.tar

.PHONY: release-snapshot
release-snapshot: ## Write binaries for Linux and macOS into dist/, with SBOMs and checksums
	@VERSION='$(VERSION)' LDFLAGS='$(LDFLAGS)' hack/release.sh

##@ Check

.PHONY: test
test: export CLUSTERUP_SERVERS := $(CURDIR)/bin/test-servers
test: preflight packages browser test-servers lint verify test-unit test-tools test-bench test-e2e ## Run all checks and tests

# Tests need the compiled sample program. Environments with published servers keep those.
.PHONY: test-servers
test-servers: modules build
	@hack/servers.sh bin/test-servers source

.PHONY: controllers
controllers: # cert-manager and metrics-server, for end-to-end tests
	@mkdir -p bin/controllers
	cd tools/controllers && go build -ldflags '-s -w' -o ../../bin/controllers/ ./cert-manager tool

# Go tests packages in this order, those that mostly wait first. `make lint` runs vet.
# Dozens of servers run at a time, with one thread each, and collect garbage seldom: otherwise, a
# seventh of the time would be spent looking for work, and as much collecting.
.PHONY: test-unit
test-unit: build ## Run unit tests and tests with real servers
	CLUSTERUP_REQUIRE_SERVERS=1 go test -p 3 -exec 'env GOMAXPROCS=1 GOGC=400' -count=1 -timeout 20m -parallel 8 -vet=off -ldflags=-s ./internal/hook/consul ./internal/hook/vault ./internal/terraform ./internal/localcluster \
		./internal/app ./internal/... ./addons/... ./cmd/... ./templates/... ./terraform/... ./test/sequence

.PHONY: test-tools
test-tools: ## Test the programs in tools/
	@for m in builder echo; do echo "tools/$$m"; (cd tools/$$m && go test -count=1 ./...); done

.PHONY: test-bench
test-bench: build ## Run a small sample of `make bench`
	cd test/bench && CLUSTERUP_REQUIRE_SERVERS=1 CLUSTERUP_SERVERS='$(or $(CLUSTERUP_SERVERS),$(CURDIR)/bin/servers)' go test -count=1 -vet=off ./...

.PHONY: test-e2e
test-e2e: build controllers ## Run end-to-end tests on whole environments
	CLUSTERUP_REQUIRE_SERVERS=1 go test -count=1 -vet=off -ldflags=-s -timeout 40m -parallel 8 -v ./test/e2e

.PHONY: lint
lint: ## Run gofumpt and golangci-lint
	@hack/lint.sh

.PHONY: verify
verify: ## Fail if generated files are out of date
	@hack/verify.sh

.PHONY: fuzz
fuzz: ## Fuzz all parsers, FUZZTIME (30s) each
	@hack/fuzz.sh $(or $(FUZZTIME),30s)

.PHONY: bench
bench: preflight packages servers ## Compare apply, diff and drift with other tools (half an hour or more)
	@hack/bench.sh

.PHONY: bench-create
bench-create: preflight packages servers ## Compare the time of `create` with a script of the same steps
	@hack/bench-create.sh

##@ Long loops

.PHONY: soak
soak: soak-sequence soak-unit soak-e2e ## Run tests that take hours, such as random crashes

.PHONY: soak-sequence
soak-sequence: servers ## Run 1,000 random steps beside another team's objects; SEED chooses them
	CLUSTERUP_REQUIRE_SERVERS=1 go test -count=1 -timeout 1h -vet=off -v ./test/sequence -steps 1000 -seed $(or $(SEED),2)

.PHONY: soak-unit
soak-unit: packages servers
	CLUSTERUP_SOAK=1 CLUSTERUP_REQUIRE_SERVERS=1 go test -count=1 -timeout 3h -parallel 8 -vet=off -v ./internal/hook/vault ./internal/hook/consul

.PHONY: soak-e2e
soak-e2e: preflight packages browser servers controllers
	CLUSTERUP_SOAK=1 CLUSTERUP_REQUIRE_SERVERS=1 go test -count=1 -timeout 2h -parallel 1 -v ./test/e2e

.PHONY: test-machine
test-machine: build test-servers ## Create an environment in a virtual machine with Debian, cgroup v2 and Docker
	@hack/packages.sh qemu-system-x86 mmdebstrap
	@hack/machine.sh

.PHONY: test-upgrade
test-upgrade: preflight packages servers ## Upgrade Kubernetes from the servers in OLD, and Consul and Vault to the image archives in NEWER
	CLUSTERUP_OLD_SERVERS='$(OLD)' CLUSTERUP_NEWER_IMAGES='$(NEWER)' CLUSTERUP_REQUIRE_SERVERS=1 \
		go test -count=1 -timeout 2h -v -run 'TestUpgrade|TestNewerImages' ./test/e2e

##@ Generate

.PHONY: generate
generate: ## Update docs/reference, upstream's manifests and the golden files
	go run ./tools/reference docs/reference
	hack/gateway-api.sh addons/ingress/files/gateway-api
	hack/cert-manager.sh addons/cert-manager/chart
	go test -count=1 ./addons/... ./internal/addon -run Golden -update

.PHONY: clean
clean: ## Remove ./bin, but not the cache of servers
	rm -rf bin

.PHONY: help
help: ## List the targets
	@awk 'BEGIN {FS = ":.*## "} /^##@/ {printf "\n%s\n", substr($$0, 5)} /^[a-z-]+:.*## / {printf "  %-14s %s\n", $$1, $$2}' $(MAKEFILE_LIST)
