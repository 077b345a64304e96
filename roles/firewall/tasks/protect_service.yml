---
# A table of its own for another service of the cluster. `firewall_service` names it. Each of
# `firewall_service_rules` has an nftables `match`, and the only `sources` whose matching packets pass.
- name: Service | Make the directory of rules
  ansible.builtin.file:
    path: /etc/nftables.d
    state: directory
    owner: root
    group: root
    mode: "0755"

- name: Service | Render the rules of {{ firewall_service }}
  ansible.builtin.template:
    src: service.nft.j2
    dest: /etc/nftables.d/javacluster-{{ firewall_service }}.nft
    owner: root
    group: root
    mode: "0644"
    validate: nft --check --file %s
  register: __firewall_service_rules

- name: Service | Include the rules in nftables.conf
  ansible.builtin.lineinfile:
    path: /etc/nftables.conf
    line: include "/etc/nftables.d/javacluster-{{ firewall_service }}.nft"

- name: Service | Load the rules at boot
  ansible.builtin.systemd_service:
    name: nftables
    enabled: true

# In each run, because an interrupted one may have only written them. The table is replaced atomically.
- name: Service | Load the rules
  ansible.builtin.command:
    argv: [nft, --file, "/etc/nftables.d/javacluster-{{ firewall_service }}.nft"]
  changed_when: __firewall_service_rules is changed
  when: not ansible_check_mode
