# The short names people type. `make help` lists them; each says what it does and works from a clean clone.

PYTHON ?= python3 python3.11 python3.12 python3.13 python3.14 python3.15
PEERS  ?=
UP_OPTIONS ?=
MARKERS ?= not lengthy
PYTEST_OPTIONS ?=
PART ?=

PARTS := unit protocol simulation fuzz engine hostile integration releases browser
UNKNOWN_PARTS = $(strip $(foreach part,$(PART),$(if $(and $(filter $(PARTS) $(PARTS:=/%),$(part)),$(wildcard tests/$(part))),,$(part))))
CHECK_PARTS = $(if $(UNKNOWN_PARTS),$(error unknown part $(UNKNOWN_PARTS): name one of $(PARTS), or a folder in it))

VENV := .venv
BIN  := $(VENV)/bin
IS_OUTDATED := $(shell scripts/prepare outdated $(VENV) 2>/dev/null && echo yes)

.SHELLFLAGS := -euc
.DEFAULT_GOAL := help
.DELETE_ON_ERROR:
.SUFFIXES:

# What makes machines on Debian.
HOSTS_PACKAGES := vagrant vagrant-lxc lxc mmdebstrap dnsmasq-base nftables iproute2 openssh-client git tcpdump

# What makes and emulates a machine with a kernel of its own.
MACHINE_PACKAGES := qemu-system-x86 mmdebstrap e2fsprogs

# What runs libvirt's machines under emulation, and builds their image.
LIBVIRT_PACKAGES := vagrant vagrant-libvirt libvirt-daemon-system libvirt-clients qemu-system-x86 qemu-utils xorriso \
  dnsmasq-base iptables iproute2 openssh-client mmdebstrap e2fsprogs fdisk xz-utils curl git

# What builds VirtualBox's box from the same image, and boots it.
VIRTUALBOX_PACKAGES := vagrant qemu-system-x86 xorriso iproute2 openssh-client mmdebstrap e2fsprogs fdisk xz-utils

# At most four processes, as each needs its share of memory.
PARALLEL := --numprocesses=auto --maxprocesses=4 --dist=loadgroup --no-loadscope-reorder
PYTEST := PYTHONDONTWRITEBYTECODE= $(BIN)/pytest $(PARALLEL)

# Tests of clusters often wait, so one more process keeps the processors busy.
PYTEST_WITH_CLUSTERS := $(PYTEST) --numprocesses=$$(($$(nproc) + 1))

##@ Usage

.PHONY: up
up: system $(VENV)/.runtime bundle ## start a local cluster and run an example; PEERS=7 sets the number of peers
	@$(BIN)/javacluster up $(if $(PEERS),--peers $(PEERS)) --set gateway.mcp=true --example examples/Hello.java $(UP_OPTIONS)

.PHONY: down
down: ## stop the local cluster
	@if [ -x $(BIN)/javacluster ] && [ -z '$(IS_OUTDATED)' ]; then $(BIN)/javacluster down; else scripts/stop-nodes; fi

.PHONY: ansible
ansible: $(VENV)/.ansible ## install Ansible into .venv, for Vagrant and for real hosts

.PHONY: bench
bench: system $(VENV)/.runtime ## compare a cluster with the fastest plain commands on nine workloads (five to ten minutes)
	@$(BIN)/javacluster bench --output tests/documentation/measurements

.PHONY: soak
soak: system $(VENV)/.runtime ## soak test: check one node for resource leaks during 10,000 jobs
	@$(BIN)/python -m tests.manual.benchmarks.soak

.PHONY: drill
drill: system $(VENV)/.runtime ## fault injection test of a cluster under load; MINUTES=10 SEED=1
	@$(BIN)/javacluster drill --minutes $(or $(MINUTES),10) --seed $(or $(SEED),1)

##@ Development

.PHONY: test
test: $(if $(PART),test-all,test-quick) ## run the quick tests and each main path; PART=engine runs tests/engine

.PHONY: test-quick
test-quick: system $(VENV)/.tests bundle
	$(PYTEST) $(PYTEST_OPTIONS) -m quick

.PHONY: test-all
test-all: system $(VENV)/.development bundle ## also run the long tables, host faults, sandbox attacks, documentation examples
	$(CHECK_PARTS)
	$(PYTEST_WITH_CLUSTERS) $(PYTEST_OPTIONS) -m '$(MARKERS)' --durations=20 $(addprefix tests/,$(PART))

.PHONY: coverage
coverage: system $(VENV)/.development bundle ## measure which lines `make test-all` runs, also in nodes; MARKERS=quick, PART=unit
	$(CHECK_PARTS)
	rm -rf build/coverage && mkdir -p build/coverage
	status=0; \
	  PYTHONDONTWRITEBYTECODE= $(BIN)/coverage run -m pytest $(PARALLEL) $(PYTEST_OPTIONS) -m '$(MARKERS)' $(addprefix tests/,$(PART)) || status=$$?; \
	  $(BIN)/coverage combine --quiet; $(BIN)/coverage report; exit $$status

.PHONY: sim
sim: sim-general sim-special ## deterministic simulation of clusters with fault injection; SEEDS=2000

.PHONY: sim-general
sim-general: $(VENV)/.development
	@$(BIN)/python -m tests.simulation sweep --seeds $(or $(SEEDS),2000)
	@$(BIN)/python -m tests.simulation links

.PHONY: sim-special
sim-special: $(VENV)/.development
	@$(BIN)/python -m tests.simulation gossip
	@$(BIN)/python -m tests.simulation slow
	@$(BIN)/python -m tests.simulation overload
	@$(BIN)/python -m tests.simulation long-jobs
	@$(BIN)/python -m tests.simulation transfers
	@$(BIN)/python -m tests.simulation voters --seeds $(or $(SEEDS),2000)

.PHONY: namespaces
namespaces: system $(VENV)/.development ## partition, pause and kill real nodes in network namespaces (root)
	@if [ "$$(id -u)" != 0 ]; then echo 'namespaces needs root: it makes network namespaces' >&2; exit 69; fi
	@scripts/prepare packages ip:iproute2 nft:nftables faketime:faketime
	$(BIN)/pytest -m '' tests/integration/test_protocol_in_namespaces.py

.PHONY: fuzz
fuzz: $(VENV)/.fuzz ## fuzz the parsers; SECONDS=30 for each
	@$(BIN)/python -m tests.fuzz run --seconds $(or $(SECONDS),30)

.PHONY: test-hosts
test-hosts: test-machines $(if $(SCENARIO),,test-host-files test-containers) ## test Vagrant, Ansible and Compose on temporary hosts (root, Debian); SCENARIO=peers, or ALL=1

.PHONY: test-machines
test-machines: host-packages $(VENV)/.hosts
	@failed=; for scenario in $(if $(ALL),$$(tests/hosts/run --list),$(or $(SCENARIO),install)); do \
	  tests/hosts/run "$$scenario" || failed="$$failed $$scenario"; \
	done; if [ -n "$$failed" ]; then echo "failed scenarios:$$failed" >&2; exit 1; fi

.PHONY: host-packages
host-packages:
	@if [ "$$(id -u)" != 0 ]; then echo 'test-hosts needs root: it makes machines and a bridge' >&2; exit 69; fi
	@if ! command -v apt-get >/dev/null; then echo 'test-hosts makes its machines on Debian only' >&2; exit 69; fi
	@. tests/hosts/machines.sh && install_packages $(HOSTS_PACKAGES)

.PHONY: test-host-files
test-host-files: $(VENV)/.hosts
	@tests/hosts/check-files

.PHONY: test-containers
test-containers: $(VENV)/.tests
	@tests/containers/run

.PHONY: test-release
test-release: ## run the parts of a release on an idle host (root, Debian); PART=fuzz runs one
	@.ci/slow $(PART)

.PHONY: list-slow
list-slow: ## print the slow checks that some commits need; COMMITS=origin/main..HEAD
	@python3 scripts/list_slow_checks.py '$(COMMITS)'

.PHONY: test-libvirt
test-libvirt: system $(VENV)/.ansible ## test `vagrant up` with libvirt under software emulation (root, Debian 12)
	@if [ "$$(id -u)" != 0 ]; then echo 'test-libvirt needs root: it builds a disk image and runs libvirt' >&2; exit 69; fi
	@if ! command -v apt-get >/dev/null; then echo 'test-libvirt builds its image on Debian only' >&2; exit 69; fi
	@scripts/prepare packages $(LIBVIRT_PACKAGES)
	@tests/hosts/emulated/run

.PHONY: test-virtualbox
test-virtualbox: ## build the box for VirtualBox, and boot its disks with QEMU (root, Debian 12)
	@if [ "$$(id -u)" != 0 ]; then echo 'test-virtualbox needs root: it builds a disk image and uses chroot' >&2; exit 69; fi
	@if ! command -v apt-get >/dev/null; then echo 'test-virtualbox builds its image on Debian only' >&2; exit 69; fi
	@scripts/prepare packages $(VIRTUALBOX_PACKAGES)
	@tests/hosts/emulated/virtualbox

.PHONY: test-kubernetes
test-kubernetes: $(VENV)/.tests ## test scaling and upgrades of the Helm chart under load (root, Debian, micromamba)
	@tests/kubernetes/run

.PHONY: hostile
hostile: system $(VENV)/.development ## run the sandbox security tests; ROWS='not lengthy' omits the rare cases
	$(BIN)/pytest -m '$(subst exhaustive,not quick,$(ROWS))' tests/hostile tests/engine

.PHONY: hostile-cgroup2
hostile-cgroup2: $(VENV)/.development ## run the resource limit tests in an emulated machine with cgroup v2 (root, Debian)
	@if [ "$$(id -u)" != 0 ]; then echo 'hostile-cgroup2 needs root: it makes a disk with Debian on it' >&2; exit 69; fi
	@if ! command -v apt-get >/dev/null; then echo 'hostile-cgroup2 makes its machine on Debian only' >&2; exit 69; fi
	@scripts/prepare packages $(MACHINE_PACKAGES)
	@tests/hostile/machine/run

.PHONY: lint
lint: lint-code lint-ansible ## run the linters, the type checkers and the import rules

# ansible-lint also checks the syntax of every playbook, with the ansible-playbook on the PATH.
.PHONY: lint-ansible
lint-ansible: $(VENV)/.hosts
	PATH="$(abspath $(BIN)):$$PATH" ANSIBLE_HOME="$(CURDIR)/build/ansible" ansible-lint -q </dev/null

.PHONY: lint-code
lint-code: $(VENV)/.development linters
	$(BIN)/ruff check .
	$(BIN)/ruff format --check .
	$(BIN)/mypy
	$(BIN)/lint-imports
	$(BIN)/yamllint --strict .
	$(BIN)/python -m frontend lint
	$(BIN)/python -m scripts.lint

.PHONY: docs
docs: $(VENV)/.development ## build the documentation site in build/site
	$(BIN)/zensical build --config-file .mkdocs.yml --strict --clean
	@echo 'open build/site/index.html'

.PHONY: release
release: system $(VENV)/.release ## build the wheel and the source distribution in dist/, and smoke-test both
	@scripts/release build

.PHONY: help
help: ## print this list
	@awk 'BEGIN { FS = ":.*## " } /^##@/ { print "\n" substr($$0, 5) } \
	  /^[a-z0-9-]+:.*## / { printf "  make %-15s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

##@

# Targets list it first, so that a new host learns at once what the virtual environment needs too.
.PHONY: system
system:
	@scripts/prepare system $(if $(IS_OUTDATED),$(PYTHON),$(if $(wildcard $(BIN)/python),,$(PYTHON)))

.PHONY: linters
linters:
	@scripts/prepare linters

# pip's build hook makes it too, but pip hides the warning of a failed download, and does not try again.
.PHONY: bundle
bundle: $(VENV)/.runtime
	@$(BIN)/python -m frontend build --optional

.PHONY: $(if $(IS_OUTDATED),$(BIN)/python)
$(BIN)/python:
	@scripts/prepare python $(VENV) $(PYTHON)

PIP := $(BIN)/python -m pip --disable-pip-version-check -q install --constraint scripts/constraints.txt

# An environment that `uv venv` made has no pip.
$(VENV)/.runtime: $(BIN)/python pyproject.toml setup.py scripts/constraints.txt
	@$(BIN)/python -c 'import pip' 2>/dev/null || scripts/step 'adding pip to $(VENV)' $(BIN)/python -m ensurepip
	@scripts/step 'installing the tested version of pip' $(PIP) pip
	@scripts/step 'installing javacluster and its dependencies into $(VENV)' $(PIP) --editable '.[mcp]'
	@touch $@

$(VENV)/.tests: $(VENV)/.runtime
	@scripts/step 'installing the tools for tests into $(VENV)' $(PIP) --group test --group page --group drop-in
	@touch $@

$(VENV)/.development: $(VENV)/.tests
	@scripts/step 'installing the tools for checks and for the documentation into $(VENV)' $(PIP) --group dev
	@touch $@

$(VENV)/.fuzz: $(VENV)/.development
	@scripts/step 'installing atheris into $(VENV)' $(PIP) --group fuzz
	@touch $@

$(VENV)/.release: $(VENV)/.runtime
	@scripts/step 'installing build into $(VENV)' $(PIP) --group release
	@touch $@

$(VENV)/.ansible: $(VENV)/.runtime
	@scripts/step 'installing Ansible into $(VENV)' $(PIP) ansible
	@touch $@

$(VENV)/.hosts: $(VENV)/.development
	@scripts/step 'installing Ansible and testinfra into $(VENV)' $(PIP) --group hosts
	@touch $@
