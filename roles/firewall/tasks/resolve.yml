---
# The stored rules have only addresses, because they load before the network is up. Changes nothing.
- name: Resolve | Skip the following tasks without a process for each
  ansible.builtin.meta: end_role
  when: not firewall_enabled | bool or __firewall_names | length == 0

- name: Resolve | Ask the host for the addresses
  firewall_resolve:
    names: "{{ __firewall_names }}"
  register: __firewall_answer

- name: Resolve | Refuse names without an address
  ansible.builtin.fail:
    msg: >-
      {{ inventory_hostname }} can't resolve {{ __firewall_unknown | join(', ') }}. Correct the name in
      firewall_http_allowed or among the members, or replace it by its address
  vars:
    __firewall_unknown: >-
      {{ __firewall_listed | firewall_select_names | reject('in', __firewall_answer.addresses) }}
  when: __firewall_unknown | length > 0

- name: Resolve | Keep the addresses
  ansible.builtin.set_fact:
    __firewall_addresses: "{{ __firewall_answer.addresses }}"
