---
# The addresses, networks and names in the node's table. A former member's name may have lost its address,
# and a monitoring host's name may be one that only ssh knows.
__firewall_listed: "{{ firewall_members | map(attribute='host') + firewall_http_allowed }}"
__firewall_names: "{{ (__firewall_listed + firewall_leaving + firewall_monitoring) | firewall_select_names }}"
# The addresses of each name; tasks/resolve.yml sets them.
__firewall_addresses: {}
# A peer that shares its machine with a gateway has a table of its own.
__firewall_node_table: "{{ javacluster_service | default('javacluster') | replace('-', '_') }}"
