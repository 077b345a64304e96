---
- name: HTTPS | Wait until Caddy has a certificate
  ansible.builtin.include_role: {name: caddy, tasks_from: verify}
  when: __javacluster_https.site | default('') | length > 0 and not ansible_check_mode
