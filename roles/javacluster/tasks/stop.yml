---
- name: Stop | Stop the node
  ansible.builtin.systemd_service:
    name: "{{ javacluster_service }}"
    state: stopped
  when: javacluster_found.release | length > 0
