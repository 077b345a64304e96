---
- name: Unschedule | Look for the timer
  ansible.builtin.stat:
    path: /etc/systemd/system/javacluster-backup.timer
  register: __backup_timer

- name: Unschedule | Stop the timer and a running backup
  ansible.builtin.systemd_service:
    name: "{{ item }}"
    state: stopped
    enabled: "{{ false if item is search('timer') else omit }}"
  loop: [javacluster-backup.timer, javacluster-backup.service]
  when: __backup_timer.stat.exists

- name: Unschedule | Give the backups to root
  ansible.builtin.import_tasks: disown.yml
  vars:
    __backup_owner: "{{ __backup_user }}"

- name: Unschedule | Remove the timer's files
  ansible.builtin.file:
    path: "{{ item }}"
    state: absent
  loop:
    - "{{ __backup_record }}"
    - "{{ __backup_config }}"
    - /etc/systemd/system/javacluster-backup.timer
    - /etc/systemd/system/javacluster-backup.service
    - /var/lib/systemd/timers/stamp-javacluster-backup.timer
  diff: false # it would list each file of a folder

- name: Unschedule | Have systemd forget the units
  ansible.builtin.systemd_service:
    daemon_reload: true
  when: __backup_timer.stat.exists

- name: Unschedule | Have systemd forget a failed backup
  ansible.builtin.command: systemctl reset-failed javacluster-backup.*
  changed_when: false
  when: __backup_timer.stat.exists
