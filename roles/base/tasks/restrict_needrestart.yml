---
# Also without needrestart, which may be installed later. The trailing slash makes the directories.
- name: Needrestart | Exclude javacluster's services from automatic restarts
  ansible.builtin.copy:
    src: javacluster.conf
    dest: /etc/needrestart/conf.d/
    owner: root
    group: root
    mode: "0644"
    directory_mode: "0755"
