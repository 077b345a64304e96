---
- name: Ask which packages there are
  ansible.builtin.include_role:
    name: base
    tasks_from: list_packages

- name: Install keepalived
  ansible.builtin.apt:
    name: "{{ __address_packages }}"
    install_recommends: false
    update_cache: true
    cache_valid_time: 3600
  register: __address_installed
  when: __address_packages is not subset(__base_packages_there)

- name: Configure and start keepalived
  ansible.builtin.import_tasks: configure.yml
  when: not (ansible_check_mode and __address_installed is changed)
