---
# Needs the survey. Changes nothing.
- name: HTTPS | Stop if the variables can't work, or an installed gateway's address would change unasked
  ansible.builtin.fail:
    msg: "{{ inventory_hostname }}: {{ __javacluster_https_problem }}"
  vars:
    __javacluster_https_problem: >-
      {{ __javacluster_https.problem
         or __javacluster_https | javacluster_check_https_change(__javacluster_installed) }}
  when: javacluster_role == 'gateway' and __javacluster_https_problem | length > 0

- name: HTTPS | Check that the host can run Caddy
  ansible.builtin.include_role: {name: caddy, tasks_from: preflight, apply: {tags: [always]}}
  when: __javacluster_https.site | default('') | length > 0
