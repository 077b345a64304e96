---
# Prometheus, its targets and its alert rules, on the hosts of the group `monitoring`; none by default.
- name: Find the hosts that respond
  ansible.builtin.import_playbook: survey.yml

- name: Watch the cluster
  hosts: "{{ 'monitoring:&reachable' if 'monitoring' in groups else '!all' }}"
  become: true
  roles:
    - role: monitoring
      tags: [monitoring]
