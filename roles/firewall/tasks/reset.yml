---
- name: Reset | Ask for the rules
  ansible.builtin.stat:
    path: /etc/nftables.d/javacluster.nft
  register: __firewall_rules

- name: Reset the firewall
  when: __firewall_rules.stat.exists
  block:
    - name: Reset | Unload the rules
      ansible.builtin.command:
        argv: [nft, "table inet javacluster; delete table inet javacluster"]
      changed_when: true

    - name: Reset | Remove the rules from nftables.conf
      ansible.builtin.lineinfile:
        path: /etc/nftables.conf
        line: include "/etc/nftables.d/javacluster.nft"
        state: absent

    - name: Reset | Remove the firewall's rules
      ansible.builtin.file:
        path: /etc/nftables.d/javacluster.nft
        state: absent
