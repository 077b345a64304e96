---
- name: Install Caddy
  ansible.builtin.import_role: {name: base, tasks_from: install_packages}
  vars:
    __base_subject: Caddy
    __base_requested: [caddy, ca-certificates]

- name: Serve the site {{ __caddy_name }}
  caddy_site:
    name: "{{ __caddy_name }}"
    site: "{{ lookup('ansible.builtin.template', 'site.caddy.j2') }}"
    certificate: "{{ omit if __caddy_uses_acme else __caddy_certificate }}"
    key: "{{ omit if __caddy_uses_acme else __caddy_key }}"
