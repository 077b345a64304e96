---
# The one page to fill in for real hosts. Copy this directory, put in your machines, and set `inventory` in
# ansible.cfg, or give `-i inventory/NAME` with every command. Without ansible_host, names are resolved.
cluster:
  children:
    gateways:
      hosts:
        gateway.example.net: {ansible_host: 192.0.2.10, javacluster_id: 0}
    peers:  # an odd number: three survive the loss of one, five of two
      hosts:
        peer-1.example.net: {ansible_host: 192.0.2.11, javacluster_id: 1}
        peer-2.example.net: {ansible_host: 192.0.2.12, javacluster_id: 2}
        peer-3.example.net: {ansible_host: 192.0.2.13, javacluster_id: 3}
    workers: {}  # work, and never vote

# Hosts that are to leave the cluster are listed here as well: site.yml resets them and configures the others
# without them. Then they can be deleted.
retired: {}

# Where Prometheus runs: a gateway, or a host of its own. Empty: nowhere.
monitoring:
  hosts:
    gateway.example.net: {}
