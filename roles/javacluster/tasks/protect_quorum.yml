---
# A peer that has just started needs some seconds to gain its vote (N5).
- name: Quorum | Wait until the cluster can do without this peer
  javacluster_await:
    state: dispensable
    service: "{{ javacluster_service }}"
    member: "{{ __javacluster_running_me }}"
    members: "{{ __javacluster_running_members }}"
    timeout_s: "{{ [javacluster_ready_s | int, 60] | min }}"
    poll_s: "{{ javacluster_poll_s }}"
  when: javacluster_role == 'peer' and not javacluster_allow_outage | bool
