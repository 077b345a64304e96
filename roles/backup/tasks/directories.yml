---
- name: Make the directories of the backups
  ansible.builtin.file:
    path: "{{ item.path }}"
    state: directory
    owner: "{{ item.owner }}"
    group: "{{ item.owner }}"
    mode: "{{ item.mode }}"
  loop:
    - {path: "{{ backup_directory }}", owner: root, mode: "0755"}
    - {path: "{{ __backup_own }}", owner: "{{ __backup_user }}", mode: "0700"}
  loop_control:
    label: "{{ item.path }}"
