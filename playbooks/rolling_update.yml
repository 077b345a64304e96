---
# A new release or configuration, one node at a time, while the cluster serves. Unlike site.yml, it leaves the
# hosts' packages and firewalls alone, and refuses a change that needs a common restart. Back to the last
# release, which the nodes still have: -e javacluster_release=NAME.
- name: Check the inventory and the hosts
  ansible.builtin.import_playbook: preflight.yml

- name: Update the nodes
  ansible.builtin.import_playbook: nodes.yml
  vars:
    nodes_only_in_turn: true

- name: See that the cluster serves
  ansible.builtin.import_playbook: serving.yml

- name: Look for firewall rules that site.yml must move
  ansible.builtin.import_playbook: firewall_migration.yml

- name: Schedule the backups
  ansible.builtin.import_playbook: schedule_backups.yml

- name: Name what was skipped
  ansible.builtin.import_playbook: report.yml
