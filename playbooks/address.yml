---
# Internal: other playbooks import this one.
# keepalived on the gateways, if javacluster_virtual_address is set (docs/operate/high-availability.md). Needs
# preflight.yml.
- name: Give the gateways one address
  hosts: gateways:&reachable
  gather_facts: false
  become: true
  any_errors_fatal: true
  tags: [address]
  vars:
    address_is_wanted: >-
      {{ javacluster_virtual_address | default('') != '' and 'retired' not in group_names }}
  tasks:
    - name: Run keepalived
      ansible.builtin.include_role:
        name: address
        apply: {tags: [address]}
      when: address_is_wanted

    # Only a gateway whose node.yml has `listen` can have had the address.
    - name: Remove keepalived
      ansible.builtin.include_role:
        name: address
        tasks_from: reset
        apply: {tags: [address]}
      when: not address_is_wanted and 'listen' in javacluster_found.config
