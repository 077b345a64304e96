---
# The safe restart of one node of a serving cluster, for a play whose batches have one peer at most.
- name: Protect the quorum
  ansible.builtin.import_tasks: protect_quorum.yml

- name: Update the node
  ansible.builtin.import_tasks: update.yml

- name: Wait for the node before the next one's turn
  ansible.builtin.import_tasks: wait_until_ready.yml
  when: inventory_hostname not in __javacluster_plan.unknown
