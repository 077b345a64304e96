---
# Follows `__javacluster_peers`, the plan of filter_plugins/peer_change.py. Each task ends on all hosts of the
# play before the next begins, and each leaves a serving cluster.
- name: Peers | Stamp the voters, so that the members may differ from them
  ansible.builtin.include_tasks: request_voters.yml
  vars:
    __javacluster_query: prepare=1
  when: inventory_hostname == __javacluster_peers.agent and __javacluster_peers.voters | length > 0

- name: Peers | Reload the members with the old and the new peers
  javacluster_reload: &reload
    config: "{{ __javacluster_config }}"
    service: "{{ javacluster_service }}"
    node: "{{ javacluster_id }}"
    members: "{{ __javacluster_step_members }}"
    section: "{{ __javacluster_step_section }}"
  vars:
    __javacluster_step_members: "{{ __javacluster_peers.widen[inventory_hostname] }}"
  when: inventory_hostname in __javacluster_peers.widen

- name: Start the new peers
  when: inventory_hostname in __javacluster_peers.join
  vars:
    __javacluster_step_members: "{{ __javacluster_peers.join[inventory_hostname] }}"
  block:
    - name: Update the node
      ansible.builtin.import_tasks: update.yml

    - name: Wait until it can vote and run programs
      ansible.builtin.import_tasks: wait_until_ready.yml

- name: Peers | Change the voters
  ansible.builtin.include_tasks: request_voters.yml
  vars:
    __javacluster_query: ids={{ __javacluster_peers.voters | join(',') }}
  when: inventory_hostname == __javacluster_peers.agent and __javacluster_peers.voters | length > 0

- name: Stop the former peers
  ansible.builtin.import_tasks: stop.yml
  when: inventory_hostname in __javacluster_peers.leave

- name: Peers | Reload the members without the former peers
  javacluster_reload: *reload
  vars:
    __javacluster_step_members: "{{ __javacluster_peers.narrow[inventory_hostname] }}"
  when: inventory_hostname in __javacluster_peers.narrow
