---
- name: Preflight | Stop if the distribution has no Caddy
  ansible.builtin.fail:
    msg: >-
      javacluster_public_name needs Caddy, which Ubuntu 22.04 lacks. Nothing was changed. Use a newer release,
      or a certificate or proxy of your own (docs/operate/access.md#https)
  when: ansible_facts['distribution_release'] == 'jammy'

- name: Preflight | Stop if another program has Caddy's ports
  caddy_probe:
  become: true
