---
# For playbooks of your own that notify them. The role's tasks restart the node themselves, in its turn.
- name: Restart the service
  listen: Restart javacluster
  ansible.builtin.systemd_service:
    name: "{{ javacluster_service }}"
    state: restarted
    daemon_reload: true
  when: not ansible_check_mode

- name: Reload the service
  listen: Reload javacluster
  ansible.builtin.systemd_service:
    name: "{{ javacluster_service }}"
    state: reloaded
  when: not ansible_check_mode
