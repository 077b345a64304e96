---
# False removes javacluster's tables, for hosts whose administrator protects its ports.
firewall_enabled: true
# Who talks to whom: the members of the cluster as node.yml lists them.
firewall_members: "{{ javacluster_members }}"
# Networks whose hosts count as members, so that a new worker there needs no run on the other hosts.
firewall_worker_networks: []
# Addresses of former members that are still admitted; the playbook sets it.
firewall_leaving: []
# This node's own ports: udp and tcp are for members only, http for members and whoever is listed here, as
# addresses, networks, or names that each run resolves. With an empty list, everybody reaches the port for
# a gateway's clients.
firewall_udp: "{{ javacluster_udp }}"
firewall_tcp: "{{ javacluster_tcp }}"
firewall_http: "{{ javacluster_http }}"
firewall_http_allowed: []
# The port of Caddy, which then is the port for the gateway's clients; 0 without. The playbook sets it.
firewall_https: 0
# The hosts that read the metrics, and so always reach http; the playbook sets it.
firewall_monitoring: []
# Ports of other services on this host that only members and those of firewall_http_allowed may reach.
firewall_other_tcp: []
