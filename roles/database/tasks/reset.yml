---
- name: Reset | Look for the units
  ansible.builtin.find:
    paths: /etc/systemd/system
    patterns: "{{ __database_all_units }}"
  register: __database_unit_files

- name: Reset | Stop and disable the services
  ansible.builtin.systemd_service:
    name: "{{ item }}"
    state: stopped
    enabled: false
  loop: "{{ __database_unit_files.files | map(attribute='path') | map('basename') | sort }}"

- name: Reset | Remove the data and the configuration
  ansible.builtin.file:
    path: "{{ item }}"
    state: absent
  loop:
    - "{{ __database_state_directory }}"
    - "{{ __database_directory }}"
    - "{{ __database_command }}"
    - "{{ __database_library }}"
    - /etc/needrestart/conf.d/javacluster.conf
    - /etc/postgresql-common/createcluster.d/javacluster.conf
    - /etc/systemd/system/javacluster-database.service
    - /etc/systemd/system/javacluster-database-health.service
    - /etc/systemd/system/javacluster-database-watchdog.service
    - /etc/systemd/system/javacluster-etcd.service
  diff: false # it would list each file of a folder

- name: Reset | Have systemd forget the units
  ansible.builtin.systemd_service:
    daemon_reload: true
  when: __database_unit_files.matched > 0

- name: Reset | Remove the firewall's rules
  ansible.builtin.include_role:
    name: firewall
    tasks_from: reset_service
  vars:
    firewall_service: database
