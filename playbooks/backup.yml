---
# Fetches a copy of each gateway's SQLite job store while the gateways serve (docs/operate/backup.md).
- name: Back up the job stores
  hosts: gateways:!retired
  gather_facts: false
  tasks:
    - name: Back up the gateway
      ansible.builtin.include_role:
        name: javacluster
        tasks_from: backup
      when: not ansible_check_mode
