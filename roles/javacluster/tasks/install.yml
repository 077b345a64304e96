---
- name: Install | Install Python
  ansible.builtin.include_role: {name: base, tasks_from: install_packages, apply: {tags: [always]}}
  vars:
    __base_subject: Python
    __base_requested: "{{ __javacluster_packages }}"
  when: >-
    __javacluster_packages is not subset(__base_packages_there)
    or __javacluster_packages | intersect(__base_packages_automatic) | length > 0

- name: Install | Build the wheels
  ansible.builtin.import_tasks: build_release.yml

- name: Install | Put the release beside the running one
  ansible.builtin.include_tasks: install_release.yml
  when: __javacluster_wanted not in javacluster_found.releases or __javacluster_has_other_python
