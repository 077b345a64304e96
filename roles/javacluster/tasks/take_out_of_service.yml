---
# Needs group_by_duty.yml. The marker tells this drain from an operator's, also after an interrupted run.
- name: Protect the quorum
  ansible.builtin.include_tasks: protect_quorum.yml

- name: Reboot | Ask whether the node is drained
  ansible.builtin.stat:
    path: "{{ javacluster_state_directory }}/drained.json"
  register: __javacluster_drained

- name: Drain the node
  when: javacluster_role != 'gateway' and __javacluster_turn.leader is defined
  block:
    - name: Reboot | Mark the drain as this playbook's
      ansible.builtin.copy:
        content: ""
        dest: "{{ javacluster_directory }}/drained-for-reboot"
        mode: "0644"
      when: not __javacluster_drained.stat.exists

    - name: Request the drain
      block:
        - name: Send the request
          ansible.builtin.include_tasks: drain.yml
          vars:
            __javacluster_drain_method: PUT
      rescue:
        # Otherwise a later run would undo an operator's drain.
        - name: Reboot | Remove the marker of the refused drain
          ansible.builtin.file:
            path: "{{ javacluster_directory }}/drained-for-reboot"
            state: absent
          when: not __javacluster_drained.stat.exists

        - name: Reboot | Report the refusal
          ansible.builtin.fail:
            msg: >-
              {{ inventory_hostname }} was not rebooted, because it could not be drained:
              {{ ansible_failed_result.json | default(ansible_failed_result.msg) }}

    # Jobs that are still left run again elsewhere, as in an update.
    - name: Reboot | Wait until its jobs have ended and it does not lead
      javacluster_await:
        state: idle
        member: "{{ __javacluster_me }}"
        timeout_s: "{{ javacluster_ready_s }}"
        poll_s: "{{ javacluster_poll_s }}"
      failed_when: false

# At shutdown the network might go first, and the leader would have to wait for missing heartbeats.
- name: Stop the node
  ansible.builtin.include_tasks: stop.yml
