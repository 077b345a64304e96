---
# Changes nothing that a running node reads.
- name: Install the release
  ansible.builtin.import_tasks: install.yml

- name: Make the first token
  ansible.builtin.include_tasks: make_tokens.yml
  when: __javacluster_lacks_tokens and not ansible_check_mode

- name: Render and compare the node's files
  ansible.builtin.import_tasks: configure.yml
