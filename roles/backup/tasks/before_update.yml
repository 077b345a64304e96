---
# With the installed release, and without the timer, which that installation may lack.
- name: Before update | Make the directories
  ansible.builtin.import_tasks: directories.yml

- name: Before update | Back up the job store
  ansible.builtin.command:
    argv: >-
      {{ ['runuser', '-u', __backup_user, '--', '/usr/bin/python3', '-I', '-',
          __backup_own ~ now(true, '/%Y%m%dT%H%M%SZ.sqlite'), backup_kept | string,
          __backup_program, 'backup', '--config', __backup_node_config, '--force'] }}
    stdin: "{{ lookup('ansible.builtin.file', __backup_rotation) }}"
    chdir: /
  register: __backup_written
  changed_when: __backup_written.rc == 0
  failed_when: false
  when: not ansible_check_mode

# The update may be what repairs a gateway that does not run.
- name: Before update | Stop if the backup of a running gateway has failed
  ansible.builtin.assert:
    that: __backup_written.rc == 0 or not javacluster_found.running
    fail_msg: >-
      the backup before the update has failed, so no node was changed. Correct that, or update without a
      backup: -e backup_before_update=false. {{ __backup_written.stderr | default('') }}
    success_msg: >-
      {{ __backup_written.stdout if __backup_written.rc == 0
         else 'WARNING: no backup before the update: ' ~ __backup_written.stderr | default('') }}
  when: not ansible_check_mode
