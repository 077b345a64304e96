---
- name: Verify | Wait for the certificate of {{ __caddy_name }}
  caddy_probe:
    name: "{{ __caddy_name }}"
    authority: "{{ omit if __caddy_uses_acme else __caddy_authority }}"
    timeout: "{{ caddy_ready_s }}"
  become: true
