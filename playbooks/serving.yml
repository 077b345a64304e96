---
# Internal: other playbooks import this one.
# Reads only, but for one program that runs: the nodes of all hosts that respond are ready, see each other and
# follow one leader.
- name: Find the hosts that respond
  ansible.builtin.import_playbook: survey.yml

# nodes.yml has just asked the same of each node, which is enough if all were ready and none has changed.
- name: See that the cluster serves
  hosts: >-
    {%- set leaders = groups['cluster'] | default([]) | map('extract', hostvars | default({}))
                      | map(attribute='__javacluster_pending.settled_under', default=-1) | unique -%}
    {{ '!all' if leaders | length == 1 and leaders[0] >= 0 else 'cluster:&remaining' }}
  gather_facts: false
  any_errors_fatal: true
  vars:
    serving_dead_peers: "{{ javacluster_peer_hosts | intersect(groups['unreachable'] | default([])) }}"
    # Without a majority of hosts, waiting for a leader would only delay the error.
    __javacluster_timeout_s: >-
      {{ 15 if serving_dead_peers and 2 * serving_dead_peers | length >= javacluster_peer_hosts | length
         else javacluster_ready_s }}
  tasks:
    - name: Verify the node
      ansible.builtin.import_role:
        name: javacluster
        tasks_from: verify
      when: not ansible_check_mode

- name: Run a program
  hosts: gateways:&remaining
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Verify the gateway
      ansible.builtin.import_role:
        name: javacluster
        tasks_from: verify_gateway
      when: not ansible_check_mode
