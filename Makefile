# The short names people type. `make help` lists them; each says what it does and works from a clean clone.

PYTHON ?= python3 python3.11 python3.12 python3.13 python3.14
PEERS  ?=

VENV := .venv
BIN  := $(VENV)/bin

.SHELLFLAGS := -euc
.DEFAULT_GOAL := help
.DELETE_ON_ERROR:
.SUFFIXES:

# What makes machines on Debian.
HOSTS_PACKAGES := vagrant vagrant-lxc lxc mmdebstrap dnsmasq-base nftables iproute2 openssh-client git

# What makes and emulates a machine with a kernel of its own.
MACHINE_PACKAGES := qemu-system-x86 mmdebstrap e2fsprogs

# What runs libvirt's machines under emulation, and builds their image.
LIBVIRT_PACKAGES := vagrant vagrant-libvirt libvirt-daemon-system libvirt-clients qemu-system-x86 qemu-utils xorriso \
  dnsmasq-base iptables iproute2 openssh-client mmdebstrap e2fsprogs fdisk xz-utils curl git

# On all processors, as clusters leave them idle for much of the time; each has its share of memory.
PYTEST := PYTHONDONTWRITEBYTECODE= $(BIN)/pytest --numprocesses=auto --maxprocesses=4 --dist=loadgroup --no-loadscope-reorder

APT := DEBIAN_FRONTEND=noninteractive apt-get -q -o Dpkg::Use-Pty=0 -o DPkg::Lock::Timeout=300

##@ Use it

.PHONY: up
up: $(VENV)/.runtime system bundle ## start a cluster on this machine and run an example; PEERS=7 for more peers
	@$(BIN)/javacluster up $(if $(PEERS),--peers $(PEERS)) --set gateway.mcp=true --example examples/Hello.java

.PHONY: down
down: ## stop the cluster
	@if [ -x $(BIN)/javacluster ]; then $(BIN)/javacluster down; else echo 'nothing to stop'; fi

.PHONY: ansible
ansible: $(VENV)/.ansible ## install Ansible into .venv, for `vagrant up` and for real hosts

.PHONY: bench
bench: $(VENV)/.runtime system ## measure plain java, our engine, a cluster, and a leader killed 20 times
	@$(BIN)/javacluster bench --output docs/internals/benchmarks

.PHONY: soak
soak: $(VENV)/.runtime system ## 10,000 mixed jobs, a tenth of them hostile, on one node: does anything grow?
	@$(BIN)/javacluster soak

.PHONY: drill
drill: $(VENV)/.runtime system ## load a cluster of its own, strike it for MINUTES by SEED, account for every request
	@$(BIN)/javacluster drill --minutes $(or $(MINUTES),10) --seed $(or $(SEED),1)

##@ Work on it

.PHONY: test
test: $(VENV)/.tests system bundle ## what should pass before each commit; five minutes on two processors
	$(PYTEST)

.PHONY: test-all
test-all: $(VENV)/.development system bundle ## these and what takes longer: faults of hosts, attacks, every page of the docs
	$(PYTEST) -m 'not by_hand' --durations=40

.PHONY: sim
sim: $(VENV)/.development ## whole clusters under simulated faults, an invariant each event; SEEDS=20000 for more
	@$(BIN)/python -m tests.simulation sweep --compiled build/simulation --seeds $(or $(SEEDS),2000)
	@$(BIN)/python -m tests.simulation gossip --compiled build/simulation

.PHONY: namespaces
namespaces: $(VENV)/.development system ## real nodes cut off, stopped and killed in network namespaces, all of it (root, 6 min)
	@if [ "$$(id -u)" != 0 ]; then echo 'namespaces needs root: it makes network namespaces' >&2; exit 69; fi
	@for need in ip:iproute2 nft:nftables faketime:faketime; do if ! command -v "$${need%%:*}" >/dev/null; then \
	  if ! command -v apt-get >/dev/null; then echo "missing: $${need##*:}" >&2; exit 69; fi; \
	  $(APT) update; $(APT) install -y --no-install-recommends "$${need##*:}"; fi; done
	$(BIN)/pytest -m 'by_hand or not by_hand' tests/integration/test_protocol_in_namespaces.py

.PHONY: fuzz
fuzz: $(VENV)/.fuzz ## look for bytes that break a parser's promise, SECONDS for each (30)
	@$(BIN)/python -m tests.fuzz run --seconds $(or $(SECONDS),30)

.PHONY: test-hosts
test-hosts: $(VENV)/.hosts ## Vagrant, Ansible and testinfra on machines with systemd, made and destroyed (root, Debian); ALL=1
	@if [ "$$(id -u)" != 0 ]; then echo 'test-hosts needs root: it makes machines and a bridge' >&2; exit 69; fi
	@if ! command -v apt-get >/dev/null; then echo 'test-hosts makes its machines on Debian only' >&2; exit 69; fi
	@if ! dpkg-query -W $(HOSTS_PACKAGES) >/dev/null 2>&1; then echo 'installing $(HOSTS_PACKAGES)'; \
	  $(APT) update; $(APT) install -y --no-install-recommends $(HOSTS_PACKAGES); fi
	@$(if $(ALL),HOSTS_TESTS='by_hand or not by_hand') tests/hosts/run
	@tests/containers/run

.PHONY: test-libvirt
test-libvirt: $(VENV)/.ansible system ## `vagrant up` with libvirt under software emulation, and one program (root, Debian 12)
	@if [ "$$(id -u)" != 0 ]; then echo 'test-libvirt needs root: it builds a disk image and runs libvirt' >&2; exit 69; fi
	@if ! command -v apt-get >/dev/null; then echo 'test-libvirt builds its image on Debian only' >&2; exit 69; fi
	@if ! dpkg -s $(LIBVIRT_PACKAGES) >/dev/null 2>&1; then echo 'installing $(LIBVIRT_PACKAGES)'; \
	  $(APT) update; $(APT) install -y --no-install-recommends $(LIBVIRT_PACKAGES); fi
	@tests/hosts/emulated/run

.PHONY: test-kubernetes
test-kubernetes: $(VENV)/.tests ## the Helm chart on a Kubernetes of its own, scaled and upgraded under load (root, Debian, micromamba)
	@tests/kubernetes/run

.PHONY: hostile
hostile: $(VENV)/.development system ## hostile programs, the whole catalogue; ROWS=exhaustive for what `make test` leaves out
	$(BIN)/pytest -m '$(or $(ROWS),exhaustive or not exhaustive)' tests/hostile

.PHONY: hostile-cgroup2
hostile-cgroup2: $(VENV)/.development ## its resource part under a Debian kernel with cgroup v2, emulated (root, Debian; 30 min)
	@if [ "$$(id -u)" != 0 ]; then echo 'hostile-cgroup2 needs root: it makes a disk with Debian on it' >&2; exit 69; fi
	@if ! command -v apt-get >/dev/null; then echo 'hostile-cgroup2 makes its machine on Debian only' >&2; exit 69; fi
	@if ! dpkg-query -W $(MACHINE_PACKAGES) >/dev/null 2>&1; then echo 'installing $(MACHINE_PACKAGES)'; \
	  $(APT) update; $(APT) install -y --no-install-recommends $(MACHINE_PACKAGES); fi
	@tests/hostile/machine/run

.PHONY: lint
lint: $(VENV)/.development ## style, types of the source, and the direction of imports
	$(BIN)/ruff check .
	$(BIN)/ruff format --check .
	$(BIN)/mypy
	$(BIN)/lint-imports
	$(BIN)/yamllint --strict .
	$(BIN)/python -m frontend lint

.PHONY: docs
docs: $(VENV)/.development ## the documentation as a site, in build/site
	$(BIN)/zensical build --strict --clean
	@echo 'open build/site/index.html'

.PHONY: release
release: $(VENV)/.release system ## the wheel and the source distribution, in dist/, each tried outside of this checkout
	@scripts/release build

.PHONY: help
help: ## this list
	@awk 'BEGIN { FS = ":.*## " } /^##@/ { print "\n" substr($$0, 5) } \
	  /^[a-z0-9-]+:.*## / { printf "  make %-15s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

##@

.PHONY: system
system:
	@scripts/prepare system

# pip's build hook makes it too, but pip hides the warning of a failed download, and does not try again.
.PHONY: bundle
bundle: $(VENV)/.runtime
	@$(BIN)/python -m frontend build --optional

$(BIN)/python:
	@scripts/prepare python $(VENV) $(PYTHON)

PIP := $(BIN)/python -m pip --disable-pip-version-check -qq install --constraint constraints.txt

$(VENV)/.runtime: $(BIN)/python pyproject.toml setup.py constraints.txt
	@echo 'installing javacluster and what it needs into $(VENV)'
	@$(PIP) pip
	@$(PIP) --editable '.[mcp]'
	@touch $@

$(VENV)/.tests: $(VENV)/.runtime
	@echo 'installing the tools for tests into $(VENV)'
	@$(PIP) --group test --group page --group drop-in
	@touch $@

$(VENV)/.development: $(VENV)/.tests
	@echo 'installing the tools for checks and for the documentation into $(VENV)'
	@$(PIP) --group dev
	@touch $@

$(VENV)/.fuzz: $(VENV)/.development
	@echo 'installing atheris into $(VENV)'
	@$(PIP) --group fuzz
	@touch $@

$(VENV)/.release: $(VENV)/.runtime
	@echo 'installing build into $(VENV)'
	@$(PIP) --group release
	@touch $@

$(VENV)/.ansible: $(VENV)/.runtime
	@echo 'installing Ansible into $(VENV)'
	@$(PIP) ansible
	@touch $@

$(VENV)/.hosts: $(VENV)/.development
	@echo 'installing Ansible and testinfra into $(VENV)'
	@$(PIP) --group hosts
	@touch $@
