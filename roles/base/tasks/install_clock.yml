---
# For hosts that need nothing else of this role. Needs list_packages.yml.
- name: Clock | Install a time daemon
  ansible.builtin.apt:
    name: "{{ base_time_package }}"
    install_recommends: false
    update_cache: true
    cache_valid_time: 3600
  when: base_time_package | length > 0 and base_time_package not in __base_packages_there
