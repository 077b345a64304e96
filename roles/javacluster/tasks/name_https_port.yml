---
- name: HTTPS | Tell the role firewall that clients come through Caddy
  ansible.builtin.set_fact:
    firewall_https: 443 # noqa var-naming[no-role-prefix]
  when: __javacluster_https.site | default('') | length > 0
