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
# addresses, networks, or names that each run resolves. An empty list leaves http open; a gateway's is for its
# clients.
firewall_udp: "{{ javacluster_udp }}"
firewall_tcp: "{{ javacluster_tcp }}"
firewall_http: "{{ javacluster_http }}"
firewall_http_allowed: []
# Ports of other services on this host that only members and those of firewall_http_allowed may reach.
firewall_other_tcp: []
