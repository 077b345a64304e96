---
# Commits to the old data would be lost when the upgrade continues.
- name: Upgrade | Look for the mark of an interrupted run
  ansible.builtin.stat:
    path: "{{ __database_directory }}/upgrade.json"
    get_checksum: false
  register: __database_mark

- name: Upgrade | Leave the database to its playbook
  ansible.builtin.fail:
    msg: >-
      the upgrade of the database was interrupted: repeat playbooks/upgrade_database.yml.
      See {{ __database_upgrade_manual }}
  when: __database_mark.stat.exists and __database_upgrade is not defined
