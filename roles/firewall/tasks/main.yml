---
- name: Resolve the names in the lists
  ansible.builtin.import_tasks: resolve.yml
  when: __firewall_names is not subset(__firewall_addresses) # playbooks/provision.yml does it first

- name: Protect the node's ports
  ansible.builtin.import_tasks: table.yml
  vars:
    __firewall_table: "{{ __firewall_node_table }}"
    __firewall_template: javacluster.nft.j2
