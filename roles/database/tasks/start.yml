---
- name: Start | Start etcd where it has its data
  ansible.builtin.systemd_service:
    name: javacluster-etcd
    enabled: true
    state: "{{ 'started' if __database_state.has_etcd_data else omit }}"
    daemon_reload: true

# etcd takes one change of its members at a time. An empty etcd must never replace that of a database.
- name: Start | Update etcd's members
  ansible.builtin.command:
    argv: "{{ [__database_command, 'join'] + (['--may-create'] if __database_may_create else []) }}"
  vars:
    __database_may_create: "{{ __database_has_all_hosts and not __database_intact_states }}"
  register: __database_joined
  changed_when: __database_joined.stdout | length > 0
  throttle: 1
  when: not ansible_check_mode

# Hosts with data go first: with a new etcd, a host without data would create an empty database.
- name: Start | Start PostgreSQL where it has its data
  ansible.builtin.systemd_service:
    name: javacluster-database
    enabled: true
    state: started
  when: __database_state.has_data

- name: Start | Reload Patroni
  ansible.builtin.systemd_service:
    name: javacluster-database
    state: reloaded
  when: __database_state.needs_reload

- name: Start PostgreSQL on new hosts
  when:
    - not __database_state.has_data
    - not ansible_check_mode
  block:
    - name: Start | Wait for the primary of the existing database
      ansible.builtin.command:
        argv: ["{{ __database_command }}", wait, --primary, --timeout, "{{ database_ready_s }}"]
      changed_when: false
      when: __database_states | selectattr('has_data') | list | length > 0

    - name: Start | Start PostgreSQL
      ansible.builtin.systemd_service:
        name: javacluster-database
        enabled: true
        state: started

- name: Start | Start the health report and the watchdog
  ansible.builtin.systemd_service:
    name: "{{ item }}"
    enabled: true
    state: "{{ 'restarted' if item in __database_state.outdated_monitors | default([]) else 'started' }}"
  loop: "{{ __database_monitors }}"
  when: not (ansible_check_mode and __database_rendered_monitors is changed) # systemd may not know them yet

- name: Start | Wait for the database
  ansible.builtin.import_tasks: wait_until_replicating.yml
