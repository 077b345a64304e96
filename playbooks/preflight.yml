---
# Checks the inventory, and reads what the hosts have. Changes nothing.
- name: Find the hosts that respond
  ansible.builtin.import_playbook: survey.yml
  vars:
    reach_installs: true

- name: Check the inventory
  hosts: cluster:&remaining
  gather_facts: false
  any_errors_fatal: true
  tags: [always]
  tasks:
    - name: Evaluate the list of members once, as each evaluation reads the variables of all hosts
      ansible.builtin.set_fact:
        javacluster_members: "{{ javacluster_members }}"

    - name: Check the list of members
      ansible.builtin.import_role:
        name: javacluster
        tasks_from: preflight

- name: Compare the releases
  hosts: "{{ ['cluster', 'departing'] | select('in', groups) | list + ['&reachable'] }}"
  gather_facts: false
  any_errors_fatal: true
  tags: [always]
  tasks:
    - name: Compare the installed release with the wanted one
      ansible.builtin.import_role:
        name: javacluster
        tasks_from: check_release
      vars:
        __javacluster_may_stop: "{{ preflight_may_stop | default(false) }}"
        # A worker that returns later has no vote and no store, and the leader refuses it.
        __javacluster_absent: >-
          {{ groups['cluster'] | difference(groups['reachable']) | difference(groups['retired'] | default([]))
             | difference(groups['unreachable'] | default([]) | difference(javacluster_peer_hosts)
                          | difference(groups['gateways'] | default([]))) }}

- name: Compare the controller with the hosts
  hosts: cluster:&remaining
  gather_facts: false
  become: true
  any_errors_fatal: true
  tags: [always]
  tasks:
    - name: Compare the authority, the key and the cluster's name
      ansible.builtin.import_role:
        name: pki
        tasks_from: compare
      vars:
        pki_excluded_hosts: >-
          {{ (groups['gateways'] | default([]) + javacluster_peer_hosts)
             | difference(groups['reachable'] + groups['unreachable'] | default([]))
             | difference(groups['retired'] | default([])) }}

    - name: Check the hosts' addresses
      ansible.builtin.import_role:
        name: javacluster
        tasks_from: check_host

- name: Check the gateways
  hosts: gateways:&remaining
  gather_facts: false
  become: true
  any_errors_fatal: true
  tags: [always]
  tasks:
    - name: Check how clients reach the gateway
      ansible.builtin.import_role: {name: javacluster, tasks_from: check_https}

    - name: Protect the gateway's tokens, and describe its store
      ansible.builtin.import_role: {name: javacluster, tasks_from: protect_gateway}

- name: Protect the stores and the revocations
  ansible.builtin.import_playbook: guard.yml
