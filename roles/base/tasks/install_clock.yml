---
# For hosts that need nothing else of this role. Needs list_packages.yml.
- name: Clock | Install a time daemon
  ansible.builtin.import_tasks: install_packages.yml
  vars:
    __base_subject: a time daemon
    __base_requested: "{{ [base_time_package] | select }}"
