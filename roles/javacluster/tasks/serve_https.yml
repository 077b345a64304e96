---
- name: HTTPS | Run Caddy in front of the gateway
  ansible.builtin.include_role: {name: caddy, apply: {tags: [always]}}
  when: __javacluster_https.site | default('') | length > 0

# Only a gateway that trusts a proxy can have had Caddy.
- name: HTTPS | Remove the site of a former public name
  ansible.builtin.include_role: {name: caddy, tasks_from: reset, apply: {tags: [always]}}
  when: not __javacluster_https.site | default('') and 'trusted_proxies' in javacluster_found.config
