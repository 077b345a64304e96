---
# Drains, reboots and verifies one host after the other, while the cluster serves
# (docs/operate/maintenance.md#reboot).
- name: Check the inventory and the hosts
  ansible.builtin.import_playbook: preflight.yml

- name: Ask who leads
  hosts: cluster:&remaining
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Sort the node into its turn
      ansible.builtin.include_role:
        name: javacluster
        tasks_from: group_by_duty

- name: Reboot the hosts
  hosts: >-
    {{ ['turn_broken', 'turn_gateway', 'turn_follower', 'turn_leader'] | select('in', groups) or '!all' }}
  gather_facts: false
  become: true
  serial: 1
  any_errors_fatal: true
  tasks:
    - name: Ask the node about the cluster
      ansible.builtin.include_role:
        name: javacluster
        tasks_from: read_cluster

    - name: Skip the only gateway
      when:
        - javacluster_role == 'gateway' and not javacluster_allow_outage | default(false) | bool
        - >-
          __javacluster_view.nodes | selectattr('role', 'equalto', 'gateway')
          | selectattr('status', 'equalto', 'ALIVE') | length == 1
      block:
        - name: Note it for the report
          ansible.builtin.group_by:
            key: reboot_skipped
          changed_when: false

        - name: End its turn
          ansible.builtin.meta: end_host

    - name: Leave the database to the other hosts
      ansible.builtin.include_role:
        name: database
        tasks_from: hand_over
      when: inventory_hostname in javacluster_database_hosts

    - name: Give the virtual address to another gateway
      ansible.builtin.systemd_service:
        name: javacluster-address
        state: stopped
      when: javacluster_role == 'gateway' and javacluster_virtual_address | default('') != ''

    - name: Take the node out of service
      ansible.builtin.include_role:
        name: javacluster
        tasks_from: take_out_of_service
      when: not ansible_check_mode

    - name: Reboot the host
      ansible.builtin.reboot:
        reboot_timeout: 900

    - name: Put the node back into service
      ansible.builtin.include_role:
        name: javacluster
        tasks_from: return_to_service
      when: not ansible_check_mode

    - name: Wait for the database
      ansible.builtin.include_role:
        name: database
        tasks_from: wait_until_replicating
      when: inventory_hostname in javacluster_database_hosts

- name: Reboot the database's own hosts
  hosts: "{{ 'jobs_database:&remaining:!cluster' if 'jobs_database' in groups else '!all' }}"
  gather_facts: false
  become: true
  serial: 1
  any_errors_fatal: true
  tasks:
    - name: Leave the database to the other hosts
      ansible.builtin.import_role:
        name: database
        tasks_from: hand_over

    - name: Reboot the host
      ansible.builtin.reboot:
        reboot_timeout: 900

    - name: Wait for the database
      ansible.builtin.import_role:
        name: database
        tasks_from: wait_until_replicating

- name: Check that the cluster serves
  ansible.builtin.import_playbook: serving.yml

- name: Name the skipped gateway
  hosts: "{{ groups['reboot_skipped'] | default('!all') }}"
  gather_facts: false
  tasks:
    - name: Name the host
      ansible.builtin.debug:
        msg: >-
          WARNING: skipped {{ inventory_hostname }}, the only live gateway. To reboot it although requests
          fail, pass `--limit {{ inventory_hostname }} -e javacluster_allow_outage=true`

- name: Name the skipped hosts
  ansible.builtin.import_playbook: report.yml
