---
# Internal: other playbooks import this one.
# Reads only, but for one program that runs: the nodes of all hosts that respond are ready, see each other and
# follow one leader.
- name: Find the hosts that respond
  ansible.builtin.import_playbook: survey.yml

- name: See that the cluster serves
  hosts: cluster:&remaining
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
