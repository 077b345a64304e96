---
- name: Ready | Wait until the node serves
  javacluster_await:
    state: ready
    cluster: "{{ javacluster_name }}"
    member: "{{ __javacluster_me }}"
    members: "{{ __javacluster_step_members | default(javacluster_members) }}" # a retired peer may lead
    alive: "{{ __javacluster_awaited | default([]) }}"
    timeout_s: "{{ __javacluster_timeout_s | default(javacluster_ready_s) }}"
    poll_s: "{{ javacluster_poll_s }}"
  register: __javacluster_settled
