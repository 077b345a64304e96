---
- name: Wait for the node while it is drained
  ansible.builtin.include_tasks: wait_until_ready.yml

- name: Reboot | Ask who has drained it
  ansible.builtin.stat:
    path: "{{ javacluster_directory }}/drained-for-reboot"
  register: __javacluster_marked

- name: Undo this playbook's drain
  when: __javacluster_marked.stat.exists
  block:
    - name: Send the request
      ansible.builtin.include_tasks: drain.yml
      vars:
        __javacluster_drain_method: DELETE

    - name: Reboot | Remove the marker
      ansible.builtin.file:
        path: "{{ javacluster_directory }}/drained-for-reboot"
        state: absent

    - name: Wait until the node can run programs
      ansible.builtin.include_tasks: wait_until_ready.yml
