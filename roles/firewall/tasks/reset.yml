---
- name: Reset | Remove the node's table
  firewall_table:
    name: "{{ __firewall_node_table }}"
