# shellcheck shell=sh
# The LXC machines and the bridge of `tests/hosts/run`. Needs scripts/runs.sh: both are named after the run's id.

lxc_net=/usr/libexec/lxc/lxc-net
bridge_claim=javacluster-bridge # a file in /run, which a reboot removes together with the bridge

list_machines() { # list_machines PREFIX
  lxc-ls -1 | grep "^$1" || true
}

destroy_machines() { # destroy_machines ID
  list_machines "javacluster-test-$1-" | xargs -r -n 1 -P 0 lxc-destroy --force --name
}

destroy_dead_machines() {
  for id in $(list_machines javacluster-test- | cut -d - -f 3,4 | sort -u); do
    if is_dead "$id"; then
      echo "destroying the machines of the dead run $id"
      destroy_machines "$id"
    fi
  done
}

install_packages() { # install_packages PACKAGE...: under systemd, a new package lxc starts its bridge at once
  had_lxc=$(command -v lxc-ls || true)
  scripts/prepare packages "$@" || return
  if [ -z "$had_lxc" ] && systemctl --quiet is-active lxc-net 2>/dev/null; then systemctl stop lxc-net; fi
}

is_bridge_in_use() { # it has an address, or machines
  { ip -4 -oneline address show dev lxcbr0 || true; ip -oneline link show master lxcbr0; } 2>/dev/null | grep -q .
}

start_bridge() { # start_bridge ID: refuses the host's own, where other machines may have the tests' addresses
  if is_bridge_in_use; then
    echo "test-hosts: the bridge lxcbr0 exists already, and the tests use only one that they made." >&2
    echo "Stop its machines, and then run: systemctl stop lxc-net (without systemd: $lxc_net stop)" >&2
    return 69
  fi
  touch "/run/$bridge_claim.$1"
  "$lxc_net" stop >/dev/null || true # what is left of one that was stopped under running machines
  "$lxc_net" start
}

stop_bridge() { # stop_bridge ID: only if this run started it
  if [ -e "/run/$bridge_claim.$1" ]; then
    rm -f /run/lxc/dnsmasq.pid # dnsmasq ends with the run's processes; lxc-net would kill whatever has its id now
    mkdir -p /run/lxc && touch /run/lxc/network_up # lxc-net stops only a bridge whose start was complete
    "$lxc_net" stop
    rm "/run/$bridge_claim.$1"
  fi
}

stop_dead_bridge() { # unless somebody else's machines use it by now
  if [ -n "$(lxc-ls --running)" ]; then return; fi
  for claim in $(list_dead_files /run "$bridge_claim"); do stop_bridge "${claim##*.}"; done
}
