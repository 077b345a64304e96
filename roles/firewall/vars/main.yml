---
# The addresses, networks and names in the node's table. A former member's name may have lost its address.
__firewall_listed: "{{ firewall_members | map(attribute='host') + firewall_http_allowed }}"
__firewall_names: "{{ (__firewall_listed + firewall_leaving) | firewall_select_names }}"
# The addresses of each name; tasks/resolve.yml sets them.
__firewall_addresses: {}
