---
# Internal: other playbooks import this one.
# Sorts the gateways that respond into `store_own` and `store_shared`, by the node.yml on their hosts.
- name: Find the hosts that respond
  ansible.builtin.import_playbook: survey.yml

- name: Find the job stores
  hosts: gateways:&remaining
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Sort the gateway into its group
      ansible.builtin.group_by:
        key: >-
          store_{{ 'missing' if not stores_config
                   else 'shared' if stores_config.gateway.jobs_store_file | default('') else 'own' }}
      vars:
        stores_config: "{{ javacluster_found.config | from_yaml }}"
      changed_when: false

    - name: Name the gateway if it is not installed
      ansible.builtin.debug:
        msg: "{{ inventory_hostname }} is not installed yet, so it has no job store"
      when: not javacluster_found.config

    - name: Stop if there is no store # noqa run-once[task]
      ansible.builtin.fail:
        msg: "no gateway is installed: run playbooks/site.yml first"
      run_once: true
      when: "'store_own' not in groups and 'store_shared' not in groups"
