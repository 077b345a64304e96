---
# A table of its own for another service of the cluster. `firewall_service` names it. Each of
# `firewall_service_rules` has an nftables `match`, and the only `sources` whose matching packets pass.
- name: Service | Check that the sources are addresses
  ansible.builtin.fail:
    msg: >-
      the {{ firewall_service }} needs IP addresses instead of {{ __firewall_named | join(', ') }}: set
      javacluster_address for these hosts
  vars:
    __firewall_named: >-
      {{ firewall_service_rules | map(attribute='sources') | flatten | firewall_select_names }}
  when: __firewall_named | length > 0

- name: Protect the service's ports
  ansible.builtin.import_tasks: table.yml
  vars:
    __firewall_table: javacluster_{{ firewall_service }}
    __firewall_template: service.nft.j2
