---
- name: Record | Write the controller's record of the nodes
  ansible.builtin.copy:
    dest: "{{ __javacluster_record_file }}"
    content: |
      # Written by the playbooks: each node keeps its id, and no id is given twice.
      {{ __javacluster_record | to_nice_yaml(indent=2) }}
    mode: "0600"
  delegate_to: localhost
  run_once: true
  become: false
  vars:
    ansible_become: false
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
    ansible_connection: local
  when:
    - not ansible_check_mode
    - >-
      __javacluster_record_file is not file
      or lookup('ansible.builtin.file', __javacluster_record_file) | from_yaml != __javacluster_record
