---
- name: Install | Install Python
  ansible.builtin.import_role: {name: base, tasks_from: install_packages}
  vars:
    __base_subject: Python
    __base_requested: "{{ __javacluster_packages }}"

- name: Install | Build the wheels
  ansible.builtin.import_tasks: build_release.yml

- name: Install | Put the release beside the running one
  ansible.builtin.include_tasks: install_release.yml
  when: __javacluster_wanted not in javacluster_found.releases or __javacluster_has_other_python
