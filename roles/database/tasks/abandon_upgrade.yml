---
# Only while no host has switched. The start also ends a conversion that still runs.
- name: Upgrade | Start the old database
  ansible.builtin.systemd_service:
    name: javacluster-database
    enabled: true
    state: started

- name: Upgrade | Discard the converted data
  database_upgrade:
    step: unmark
