---
# Replaces each gateway's SQLite job store by the copy that backup.yml fetched (docs/operate/backup.md).
- name: Restore the job stores
  hosts: gateways:!retired
  gather_facts: false
  become: true
  serial: 1
  any_errors_fatal: true
  tasks:
    - name: Restore the gateway
      ansible.builtin.include_role:
        name: javacluster
        tasks_from: restore
      when: not ansible_check_mode
