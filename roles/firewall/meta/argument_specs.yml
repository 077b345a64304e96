---
argument_specs:
  main:
    short_description: Closes javacluster's ports to strangers
    description:
      - >-
        The entry points follow. They omit public variables, and `_name` stands for `__firewall_name`.
      - >-
        `protect_service`, `reset_service` add or remove another service's table. Needs `firewall_service`;
        `firewall_service_rules` to add.
      - >-
        `reset` removes the node's table.
      - >-
        `resolve` resolves the names in the lists, and changes nothing. Sets `_addresses`.
      - >-
        `probe` names blocked TCP ports of other hosts. Needs `_hosts` and `_ports`.
    options:
      firewall_enabled:
        type: bool
        description: False removes javacluster's tables, for hosts whose administrator protects its ports.
        default: true
      firewall_members:
        type: list
        description: The members of the cluster; they alone reach udp and tcp.
        elements: dict
        default: '{{ javacluster_members }}'
      firewall_worker_networks:
        type: list
        description: Networks whose hosts count as members, so that a new worker needs no run on other hosts.
        elements: str
        default: []
      firewall_leaving:
        type: list
        description: Addresses of former members that are still admitted; the playbook sets it.
        elements: str
        default: []
      firewall_udp:
        type: int
        description: This node's port for datagrams, for members only.
        default: '{{ javacluster_udp }}'
      firewall_tcp:
        type: int
        description: This node's port for work channels, for members only; 0 without.
        default: '{{ javacluster_tcp }}'
      firewall_http:
        type: int
        description: This node's port for HTTP; 0 without.
        default: '{{ javacluster_http }}'
      firewall_http_allowed:
        type: list
        description: >-
          Addresses, networks and names that reach http and https beside the members. With an empty list,
          everybody reaches the port for a gateway's clients.
        elements: str
        default: []
      firewall_https:
        type: int
        description: The port of Caddy, for the gateway's clients; 0 without. The playbook sets it.
        default: 0
      firewall_monitoring:
        type: list
        description: The hosts that read the metrics, and so always reach http; the playbook sets it.
        elements: str
        default: []
      firewall_other_tcp:
        type: list
        description: Ports of other services here that only members and firewall_http_allowed reach.
        elements: int
        default: []
