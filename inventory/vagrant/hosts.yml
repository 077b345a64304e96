---
# The machines that `vagrant up` makes: the Vagrantfile and Ansible both read this list, and nothing else
# names them.
#
# `number` is the last part of the address, in the network of the provider; less ten it is the node's id. The
# first three peers are made unless PEERS says otherwise; workers are made when WORKERS says so. The
# Vagrantfile chooses the cluster's release of Debian, `vagrant_debian`; a machine's `debian` overrides it.
machines:
  vars:
    # Runs programs that ask for no version; some machines must have it. Earlier Vagrantfiles used Debian 12.
    default_java: "{{ 17 if vagrant_debian | default(12) == 12 else 25 }}"
    networks:
      virtualbox: 192.168.56
      libvirt: 192.168.57
      lxc: 10.0.3
  hosts:
    gateway: {number: 10, kind: gateway}
    peer-1: {number: 11, kind: peer}
    peer-2: {number: 12, kind: peer}
    peer-3: {number: 13, kind: peer}
    peer-4: {number: 14, kind: peer}
    peer-5: {number: 15, kind: peer}
    peer-6: {number: 16, kind: peer}
    peer-7: {number: 17, kind: peer}
    worker-1: {number: 21, kind: worker, debian: 13}
    worker-2: {number: 22, kind: worker}
    # Only with HA=1.
    gateway-2: {number: 18, kind: gateway}

cluster:
  children:
    gateways: {}
    peers: {}
    workers: {}

# Hosts that are to leave the cluster are listed here as well: site.yml resets them and configures the others
# without.
retired: {}

# Where Prometheus runs; a machine named here must be one of the above.
monitoring: {}
