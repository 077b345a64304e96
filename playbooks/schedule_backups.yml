---
# The gateways' backup timer (docs/operate/backup.md). site.yml includes this.
- name: Find the hosts that respond
  ansible.builtin.import_playbook: survey.yml

- name: Schedule the backups
  hosts: gateways:&remaining
  gather_facts: false
  become: true
  tags: [backup]
  tasks:
    - name: Schedule the gateway's backups
      ansible.builtin.include_role:
        name: backup
      vars:
        __backup_cluster: "{{ groups['cluster'] }}"
        __backup_unreachable: "{{ groups['unreachable'] | default([]) }}"
        __backup_retired: "{{ groups['retired'] | default([]) }}"
      when: backup_schedule | default('daily') | string | length > 0
