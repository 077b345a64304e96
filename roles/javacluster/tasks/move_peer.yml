---
# Gives one peer of a serving cluster another address, for a play with `serial: 1`.
- name: Protect the quorum
  ansible.builtin.import_tasks: protect_quorum.yml

- name: Restart the node at its new address
  ansible.builtin.import_tasks: update.yml
  vars:
    __javacluster_step_members: "{{ __javacluster_peers.moves[inventory_hostname][inventory_hostname] }}"

- name: Move | Reload the members of the other nodes
  javacluster_reload:
    config: "{{ hostvars[item].javacluster_directory | default('/etc/javacluster') }}/node.yml"
    service: "{{ hostvars[item].javacluster_service | default('javacluster') }}"
    node: "{{ hostvars[item].javacluster_id }}"
    members: "{{ __javacluster_step_members }}"
    section: "{{ __javacluster_step_section }}"
  vars:
    __javacluster_step_members: "{{ __javacluster_peers.moves[inventory_hostname][item] }}"
  delegate_to: "{{ item }}"
  loop: "{{ __javacluster_peers.moves[inventory_hostname] | reject('equalto', inventory_hostname) }}"

- name: Wait for the node before the next one's turn
  ansible.builtin.import_tasks: wait_until_ready.yml
