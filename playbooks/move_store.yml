---
# Moves a gateway's SQLite store into the inventory's PostgreSQL database, and then runs site.yml, which gives
# that database to all gateways (docs/operate/backup.md). If the move fails, the gateway keeps its file.
- name: Check the inventory and the hosts
  ansible.builtin.import_playbook: preflight.yml
  vars:
    __javacluster_moves_store: true

- name: Find the job stores
  ansible.builtin.import_playbook: stores.yml

- name: Choose the store
  hosts: gateways:&remaining
  gather_facts: false
  become: true
  any_errors_fatal: true
  tasks:
    - name: Find the gateway whose store moves
      ansible.builtin.include_role:
        name: javacluster
        tasks_from: choose_store
      vars:
        __javacluster_absent: >-
          {{ groups['gateways'] | difference(groups['retired'] | default([]))
             | difference(ansible_play_hosts) }}

    - name: Note that gateway
      ansible.builtin.group_by:
        key: store_moving
      changed_when: false
      when: inventory_hostname == __javacluster_moved_host

- name: Prepare the hosts
  ansible.builtin.import_playbook: provision.yml

- name: Install the replicated database, if the inventory has one
  ansible.builtin.import_playbook: database.yml

- name: Install the release whose command moves the store
  hosts: "{{ groups['store_moving'] | default('!all') }}"
  gather_facts: false
  become: true
  any_errors_fatal: true
  tasks:
    - name: Install the release
      ansible.builtin.include_role:
        name: javacluster
        tasks_from: install

- name: Move the store, while its gateway's clients wait
  hosts: >-
    {{ groups['store_moving'] + groups['store_shared'] | default([]) if 'store_moving' in groups
       else '!all' }}
  gather_facts: false
  become: true
  any_errors_fatal: true
  tasks:
    - name: Move the store
      ansible.builtin.include_role:
        name: javacluster
        tasks_from: load_store

- name: Give the database to all gateways
  ansible.builtin.import_playbook: site.yml
  vars:
    __javacluster_moves_store: true
