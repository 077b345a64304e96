---
# The nodes of prepared hosts: their secrets, release, configuration and service.
- name: Check the inventory and the hosts
  ansible.builtin.import_playbook: preflight.yml
  vars:
    preflight_may_stop: true

- name: Update the nodes
  ansible.builtin.import_playbook: nodes.yml

- name: Schedule the backups
  ansible.builtin.import_playbook: schedule_backups.yml

- name: Name what was skipped
  ansible.builtin.import_playbook: report.yml
