---
# Removes the table that protect_service.yml made for `firewall_service`.
- name: Reset service | Remove the rules from nftables.conf
  ansible.builtin.lineinfile:
    path: /etc/nftables.conf
    line: include "/etc/nftables.d/javacluster-{{ firewall_service }}.nft"
    state: absent

- name: Reset service | Unload the rules
  ansible.builtin.command:
    argv:
      - nft
      - table inet javacluster_{{ firewall_service }}; delete table inet javacluster_{{ firewall_service }}
    removes: /etc/nftables.d/javacluster-{{ firewall_service }}.nft

- name: Reset service | Remove the rules
  ansible.builtin.file:
    path: /etc/nftables.d/javacluster-{{ firewall_service }}.nft
    state: absent
