---
- name: Resolve the names in the lists
  ansible.builtin.include_tasks: {file: resolve.yml, apply: {tags: [always]}}
  # playbooks/provision.yml does it first.
  when: firewall_enabled | bool and __firewall_names is not subset(__firewall_addresses)

- name: Protect the node's ports
  ansible.builtin.import_tasks: table.yml
  vars:
    __firewall_table: "{{ __firewall_node_table }}"
    __firewall_template: javacluster.nft.j2
