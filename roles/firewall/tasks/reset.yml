---
- name: Reset | Remove the node's table
  firewall_table:
    name: javacluster
