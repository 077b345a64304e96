---
# Gives the host the table `__firewall_table` from `__firewall_template`, or removes it if the role is off.
- name: Install nftables
  when: firewall_enabled | bool and 'nftables' not in __base_packages_there | default([])
  block:
    - name: Table | Ask which packages there are
      ansible.builtin.include_role: {name: base, tasks_from: list_packages, apply: {tags: [always]}}

    - name: Table | Install nftables
      ansible.builtin.include_role: {name: base, tasks_from: install_packages, apply: {tags: [always]}}
      vars:
        __base_subject: nftables
        __base_requested: [nftables]

- name: Table | Update the table {{ __firewall_table }}
  firewall_table:
    name: "{{ __firewall_table }}"
    rules: "{{ lookup('ansible.builtin.template', __firewall_template) if firewall_enabled | bool else '' }}"
    loader:
      script: "{{ lookup('ansible.builtin.file', 'load', rstrip=false) }}"
      unit: "{{ lookup('ansible.builtin.file', 'javacluster-firewall.service', rstrip=false) }}"
      drop_in: "{{ lookup('ansible.builtin.file', 'nftables-drop-in.conf', rstrip=false) }}"
