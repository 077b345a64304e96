---
- name: Ask which packages there are
  ansible.builtin.import_role: {name: base, tasks_from: list_packages}
  when: __base_packages_there is not defined # with `--tags firewall`

- name: Install nftables
  ansible.builtin.import_role: {name: base, tasks_from: install_packages}
  vars:
    __base_subject: nftables
    __base_requested: [nftables]

- name: Make the directory of the firewall's rules
  ansible.builtin.file:
    path: /etc/nftables.d
    state: directory
    owner: root
    group: root
    mode: "0755"

# Loading them is their validation. A handler would be lost if the run were interrupted.
- name: Load and store the firewall's rules
  ansible.builtin.template:
    src: javacluster.nft.j2
    dest: /etc/nftables.d/javacluster.nft
    owner: root
    group: root
    mode: "0644"
    validate: nft --file %s

- name: Include the rules in nftables.conf
  ansible.builtin.lineinfile:
    path: /etc/nftables.conf
    line: include "/etc/nftables.d/javacluster.nft"
  when: not ansible_check_mode or __base_installed is not changed

- name: Load the rules at boot
  ansible.builtin.systemd_service:
    name: nftables
    enabled: true
  when: not ansible_check_mode or __base_installed is not changed
