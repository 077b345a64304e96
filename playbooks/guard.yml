---
# Internal: other playbooks import this one.
# Stops a run that would strand a job store, start an empty one, or revive a token. Needs survey.yml.
- name: Protect the stores and the revocations
  hosts: cluster:&reachable
  gather_facts: false
  any_errors_fatal: true
  tags: [always]
  tasks:
    - name: Compare the inventory's gateways with the cluster's
      ansible.builtin.import_role: {name: javacluster, tasks_from: guard}
      vars:
        __javacluster_gateways: "{{ groups['gateways'] | default([]) }}"
        __javacluster_reachable: "{{ groups['reachable'] }}"
        __javacluster_retired: "{{ groups['retired'] | default([]) }}"
