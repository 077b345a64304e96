---
- name: Duty | Ask the node who leads
  javacluster_await:
    state: ready
    member: "{{ __javacluster_me }}"
    timeout_s: 10
    poll_s: "{{ javacluster_poll_s }}"
  register: __javacluster_turn
  failed_when: false

- name: Duty | Sort it into its group
  ansible.builtin.group_by:
    key: >-
      turn_{{ 'broken' if __javacluster_turn.leader is not defined
      else 'gateway' if javacluster_role == 'gateway'
      else 'leader' if __javacluster_turn.leader == javacluster_id | int
      else 'follower' }}
  changed_when: false
