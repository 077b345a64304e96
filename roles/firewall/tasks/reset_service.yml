---
# Removes the table that protect_service.yml made for `firewall_service`.
- name: Reset service | Remove the table of the {{ firewall_service }}
  firewall_table:
    name: javacluster_{{ firewall_service }}
