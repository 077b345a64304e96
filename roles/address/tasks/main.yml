---
- name: Ask which packages there are
  ansible.builtin.include_role:
    name: base
    tasks_from: list_packages

- name: Install keepalived
  ansible.builtin.import_role: {name: base, tasks_from: install_packages}
  vars:
    __base_subject: keepalived
    __base_requested: "{{ __address_packages }}"

- name: Configure and start keepalived
  ansible.builtin.import_tasks: configure.yml
  when: not (ansible_check_mode and __base_installed is changed)
