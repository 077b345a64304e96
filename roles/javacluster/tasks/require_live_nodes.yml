---
- name: Ask who is alive
  ansible.builtin.include_tasks: read_cluster.yml

- name: Live | Stop if the run leaves out a live member
  ansible.builtin.fail:
    msg: >-
      the nodes {{ __javacluster_left_out | join(', ') }} are alive, but outside --limit or not reachable by
      ssh. New secrets would cut them off. Nothing was changed: include their hosts, or stop them
  vars:
    __javacluster_left_out: >-
      {{ __javacluster_view.nodes | selectattr('status', 'equalto', 'ALIVE') | map(attribute='id')
         | intersect(__javacluster_ids)
         | difference(ansible_play_hosts | map('extract', hostvars, 'javacluster_id') | map('int')) }}
  when: __javacluster_left_out | length > 0
