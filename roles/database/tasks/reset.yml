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

# Only root may enter the new directory.
- name: Reset | Move the data aside
  ansible.builtin.command:
    argv:
      - sh
      - -ec
      - kept=$(mktemp -d "$0.kept-XXXXXX"); mv "$0" "$kept/state"; echo "$kept/state"
      - "{{ __database_state_directory }}"
    removes: "{{ __database_state_directory }}"
  register: __database_kept
  when: __database_keeps_data | default(false) and not ansible_check_mode

- name: Reset | Name the data # noqa no-handler
  ansible.builtin.debug:
    msg: >-
      WARNING: this host's copy of the database, with all grades and keys, remains until you delete it:
      {{ __database_kept.stdout }}
  when: __database_kept is changed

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
