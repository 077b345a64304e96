---
- name: Schedule | Check the variables
  ansible.builtin.assert:
    that:
      - backup_kept | int >= 1
      - backup_directory is abs
      - backup_copy_hosts | reject('in', hostvars) | length == 0
    fail_msg: >-
      backup_kept must be 1 or more, backup_directory an absolute path, and backup_copy_hosts a list of hosts
      of the inventory
    quiet: true

# A date in the past is valid, but has no second iteration.
- name: Schedule | Check that backup_schedule is a recurring calendar event
  ansible.builtin.command:
    argv: [systemd-analyze, calendar, --iterations=2, --, "{{ backup_schedule }}"]
  register: __backup_calendar
  changed_when: false
  check_mode: false
  failed_when: "__backup_calendar.rc != 0 or '#2:' not in __backup_calendar.stdout"

- name: Schedule | Warn of retired hosts in backup_copy_hosts
  ansible.builtin.debug:
    msg: >-
      WARNING: {{ item }} is retired, so it gets no more backups. Replace it in backup_copy_hosts. Its earlier
      copies, with all grades and keys, remain in {{ __backup_own }} until you delete them.
  loop: "{{ __backup_retired_receivers }}"

- name: Schedule | Warn that the backups would be lost with the host
  ansible.builtin.debug:
    msg: >-
      WARNING: the backups of {{ inventory_hostname }} stay on its own disk. Set backup_copy_hosts or
      backup_copy_command.
  when: not __backup_receivers and not backup_copy_command

- name: Schedule | Make the directories
  ansible.builtin.file:
    path: "{{ item.path }}"
    state: directory
    owner: "{{ item.owner }}"
    group: "{{ item.owner }}"
    mode: "{{ item.mode }}"
  loop:
    - {path: "{{ __backup_config }}", owner: root, mode: "0755"}
    - {path: "{{ backup_directory }}", owner: root, mode: "0755"}
    - {path: "{{ __backup_own }}", owner: "{{ __backup_user }}", mode: "0700"}
  loop_control:
    label: "{{ item.path }}"

- name: Schedule | Copy the scripts
  ansible.builtin.copy:
    src: "{{ item }}"
    dest: "{{ __backup_config }}/{{ item }}"
    mode: "0755"
  loop: [scheduled-backup, prune-backups]

- name: Schedule | Write backup_copy_command
  ansible.builtin.copy:
    content: "{{ backup_copy_command }}"
    dest: "{{ __backup_config }}/copy-command"
    group: "{{ __backup_user }}"
    mode: "0640"
  register: __backup_command
  diff: false
  no_log: true

- name: Schedule | Connect the gateway to the hosts that get copies
  ansible.builtin.include_tasks: connect.yml
  when: __backup_receivers | length > 0

- name: Schedule | Render the units
  ansible.builtin.template:
    src: "{{ item }}.j2"
    dest: /etc/systemd/system/{{ item }}
    mode: "0644"
  loop: [javacluster-backup.service, javacluster-backup.timer]
  register: __backup_units

- name: Schedule | Start the timer
  ansible.builtin.systemd_service:
    name: javacluster-backup.timer
    enabled: true
    state: "{{ 'restarted' if __backup_units is changed else 'started' }}"
    daemon_reload: true
  when: not (ansible_check_mode and __backup_units is changed) # systemd may not know it yet

- name: Schedule | Ask whether a backup has succeeded, and the last one has not failed
  ansible.builtin.shell:
    cmd: >-
      grep -qs '"completed": [0-9]' {{ __backup_record | quote }}
      && ! systemctl is-failed --quiet javacluster-backup.service
  register: __backup_works
  changed_when: false
  failed_when: false
  check_mode: false

# So that a mistake shows now, and not at night.
- name: Make a backup with the new settings
  when:
    - __backup_units is changed or __backup_command is changed or __backup_works.rc != 0
    - __backup_dead | default([]) | length == 0
  block:
    - name: Schedule | Make a backup
      ansible.builtin.systemd_service:
        name: javacluster-backup.service
        state: restarted
      when: not ansible_check_mode
  rescue:
    - name: Schedule | Read why it failed
      ansible.builtin.command:
        argv: [journalctl, --unit=javacluster-backup, --lines=12, --output=cat, --no-pager]
      register: __backup_journal
      changed_when: false
      check_mode: false

    - name: Schedule | Report why it failed
      ansible.builtin.fail:
        msg: "the backup failed:\n{{ __backup_journal.stdout }}"
