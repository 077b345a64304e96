---
- name: Survey the host
  ansible.builtin.include_role:
    name: javacluster
    tasks_from: survey

- name: Compare the secrets
  ansible.builtin.import_tasks: compare.yml
