---
# Internal: other playbooks import this one.
# Gives each host its role and its ports, and makes the group `cluster`. A host in `gateways` and `peers` is
# the gateway, and its peer becomes the host NAME-peer of the group `cohosted`. No task connects to a host.
# The implicit localhost makes the play run, and fail, for an inventory without hosts.
- name: Read the inventory
  hosts: "{{ '!all' if 'reachable' in groups else 'all,localhost' }}"
  gather_facts: false
  any_errors_fatal: true
  tags: [always]
  vars:
    inventory_problems: "{{ groups | inventory_check_groups(hostvars, reach_installs | default(false)) }}"
  tasks:
    - name: Refuse groups that make no cluster # noqa run-once[task]
      ansible.builtin.fail:
        msg: "{{ inventory_problems | join('. ') }}. Nothing was changed (docs/operate/ansible.md#inventory)"
      run_once: true
      when: inventory_problems | length > 0

    - name: Derive the roles and the ports
      ansible.builtin.add_host: "{{ item }}" # noqa args[module]
      loop: "{{ groups | inventory_derive_nodes(hostvars, __inventory_record) }}"
      no_log: true # a peer gets the passwords of its host
      changed_when: false

    - name: Refuse a limit that leaves no host # noqa run-once[task]
      ansible.builtin.fail:
        msg: "--limit matches no host of the cluster, which has {{ groups['cluster'] | join(', ') }}"
      run_once: true
      when: >-
        ['cluster', 'retired', 'monitoring', 'jobs_database'] | select('in', groups)
        | map('extract', groups) | flatten | intersect(ansible_play_hosts_all) | length == 0
