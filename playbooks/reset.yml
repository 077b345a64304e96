---
# Removes javacluster and everything that it kept from the hosts; with --limit, from some. What the
# distribution's packages brought stays, and so do the authority and the keys on the controller.
- name: Find the hosts that respond
  ansible.builtin.import_playbook: reach.yml

- name: Protect the database of gateways that stay
  hosts: "{{ 'jobs_database:&remaining' if 'jobs_database' in groups else '!all' }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Check that two copies stay, or no gateway
      ansible.builtin.assert:
        that: >-
          javacluster_database_hosts | difference(ansible_play_hosts) | length >= 2
          or groups['gateways'] is subset(query('ansible.builtin.inventory_hostnames', ansible_limit))
        fail_msg: >-
          this would delete the database of gateways that stay, with all jobs and grades. Limit the run to
          one host of jobs_database, or include all gateways
        quiet: true
      when: ansible_limit is defined

- name: Remove javacluster
  hosts: cluster:&reachable
  gather_facts: false
  become: true
  tasks:
    - name: Remove the backup timer
      ansible.builtin.include_role:
        name: backup
        tasks_from: reset

    - name: Remove the virtual address
      ansible.builtin.include_role:
        name: address
        tasks_from: reset
      when: javacluster_role == 'gateway'

    - name: Remove the node
      ansible.builtin.include_role:
        name: javacluster
        tasks_from: reset

    - name: Open the firewall again
      ansible.builtin.include_role:
        name: firewall
        tasks_from: reset

- name: Remove the database
  hosts: "{{ 'jobs_database:&reachable' if 'jobs_database' in groups else '!all' }}"
  gather_facts: false
  become: true
  tasks:
    - name: Remove the services and the data
      ansible.builtin.import_role:
        name: database
        tasks_from: reset

- name: Clear the state of removed units
  hosts: "{{ ['cluster', 'jobs_database'] | select('in', groups) | list + ['&reachable'] }}"
  gather_facts: false
  become: true
  tasks:
    - name: Have systemd forget those that had failed
      ansible.builtin.command: systemctl reset-failed javacluster*
      changed_when: false

- name: Name what was skipped
  ansible.builtin.import_playbook: report.yml
