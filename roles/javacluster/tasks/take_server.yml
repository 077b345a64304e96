---
# Needs read_server.yml.
- name: Server | Stop it, and copy its store
  ansible.builtin.script:
    cmd: >-
      take-server {{ __javacluster_account.stdout.split(':')[5] | quote }} {{ javacluster_user | quote }}
      {{ javacluster_state_directory | quote }}
