---
# Replicated PostgreSQL on the hosts of the group `jobs_database` (docs/operate/high-availability.md). The
# gateways get its password, and deploy.yml switches them to it. Without the group, no play has a host; '!all'
# avoids Ansible's warning about an unknown group.
- name: Find the reachable hosts
  ansible.builtin.import_playbook: survey.yml

- name: Check the database's hosts
  hosts: "{{ 'jobs_database:&reachable' if 'jobs_database' in groups else '!all' }}"
  gather_subset: [min, virtual]
  tags: [database]
  any_errors_fatal: true
  tasks:
    - name: Check that the database survives the loss of a host
      ansible.builtin.assert:
        that: javacluster_database_hosts | length >= 3
        fail_msg: >-
          the group jobs_database needs three hosts that are not retired: add one. Any host of the cluster
          will do
        quiet: true

    - name: Check that the gateways have no other database
      ansible.builtin.assert:
        that: >-
          groups['gateways'] | map('extract', hostvars)
          | map(attribute='javacluster_jobs_database', default='') | select | list | length == 0
        fail_msg: use either the group jobs_database or the variable javacluster_jobs_database
        quiet: true

- name: Remove the database from retired hosts
  hosts: "{{ 'jobs_database:&departing' if 'jobs_database' in groups and 'departing' in groups else '!all' }}"
  tags: [database]
  gather_facts: false
  become: true
  serial: 1
  any_errors_fatal: true
  tasks:
    - name: Remove the host's copy
      ansible.builtin.include_role:
        name: database
        tasks_from: retire
        apply: {tags: [database]}
      vars:
        database_reachable_hosts: "{{ javacluster_database_hosts | intersect(groups['reachable']) }}"

- name: Install the database
  hosts: "{{ 'jobs_database:&remaining' if 'jobs_database' in groups else '!all' }}"
  gather_facts: false
  become: true
  any_errors_fatal: true
  roles:
    - role: database
      tags: [database]

# The primary is the last, so there is only one switchover, and it goes to an updated server.
- name: Restart the database's hosts one at a time
  hosts: "{{ ['database_outdated_standbys', 'database_outdated_primary'] | select('in', groups) or '!all' }}"
  gather_facts: false
  become: true
  serial: 1
  any_errors_fatal: true
  tags: [database]
  tasks:
    - name: Restart the host's services
      ansible.builtin.import_role:
        name: database
        tasks_from: restart

- name: Give the gateways the database's password
  hosts: "{{ 'gateways:&remaining' if groups.jobs_database | default([]) else '!all' }}"
  gather_facts: false
  become: true
  any_errors_fatal: true
  tags: [database, javacluster]
  tasks:
    - name: Write the gateway's files
      ansible.builtin.import_role:
        name: database
        tasks_from: configure_client
