---
# Five hosts, of which any one may be lost (docs/operate/high-availability.md). Copy this directory, put in
# your machines, and give `-i inventory/NAME` with every command. Without ansible_host, names are resolved.
cluster:
  children:
    gateways:  # in one subnet, with the virtual address of group_vars/gateways/javacluster.yml
      hosts:
        gateway-1.example.net: {ansible_host: 192.0.2.10, javacluster_id: 0}
        gateway-2.example.net: {ansible_host: 192.0.2.14, javacluster_id: 4}
    peers:
      hosts:
        peer-1.example.net: {ansible_host: 192.0.2.11, javacluster_id: 1}
        peer-2.example.net: {ansible_host: 192.0.2.12, javacluster_id: 2}
        peer-3.example.net: {ansible_host: 192.0.2.13, javacluster_id: 3}
    workers: {}  # work, and never vote

# PostgreSQL, Patroni and etcd: three hosts with the same release of Debian, of the cluster or their own.
jobs_database:
  hosts:
    peer-1.example.net: {}
    peer-2.example.net: {}
    peer-3.example.net: {}

# Hosts that are to leave the cluster are listed here as well: site.yml resets them and configures the others
# without them. Then they can be deleted.
retired: {}

# Where Prometheus runs: a gateway, or a host of its own. Empty: nowhere.
monitoring:
  hosts:
    gateway-2.example.net: {}
