---
# Drains the node, or undoes that if `__javacluster_drain_method` is DELETE.
- name: Send the request as an operator
  ansible.builtin.include_role:
    name: pki
    tasks_from: send_request
  vars:
    __pki_call:
      url: "{{ __javacluster_http }}"
      method: "{{ __javacluster_drain_method }}"
      target: >-
        /v1/nodes/{{ javacluster_id }}/drain{{
        '?force=1' if javacluster_allow_outage | bool and __javacluster_drain_method == 'PUT' else '' }}
      statuses: [200]
