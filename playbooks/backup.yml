---
# Fetches a copy of each job store while the gateways serve (docs/operate/backup.md).
- name: Find the job stores
  ansible.builtin.import_playbook: stores.yml
  vars:
    survey_proof: any

- name: Back up the job stores
  hosts: "{{ groups['store_own'] | default([]) + (groups['store_shared'] | default([]))[:1] or '!all' }}"
  gather_facts: false
  tasks:
    - name: Back up the store
      ansible.builtin.include_role:
        name: javacluster
        tasks_from: backup

- name: Name what was skipped
  ansible.builtin.import_playbook: report.yml
