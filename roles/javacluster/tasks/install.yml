---
- name: Install | Install Python
  ansible.builtin.apt:
    name: "{{ __javacluster_packages }}"
    install_recommends: false
    update_cache: true
    cache_valid_time: 3600
  when: __javacluster_packages is not subset(__base_packages_there | default([]))

- name: Install | Build the wheels
  ansible.builtin.import_tasks: build_release.yml

- name: Install | Put the release beside the running one
  ansible.builtin.include_tasks: install_release.yml
  when: __javacluster_wanted not in javacluster_found.releases
