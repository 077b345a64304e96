---
# The gateway's own release restores the backup into a temporary directory, while the gateway serves. That
# directory is inside the state directory, where the restore itself needs the same space.
- name: Verify backup | Check that the backup is there
  ansible.builtin.assert:
    that: __javacluster_restored_file is abs and __javacluster_restored_file is file
    fail_msg: >-
      name the directory on the controller that has {{ __javacluster_backup | basename }} with
      `-e javacluster_backup_directory=/ABSOLUTE/PATH`, or a file with
      `-e javacluster_backup_file=/ABSOLUTE/PATH`
    quiet: true

- name: Rehearse the restore
  when: not ansible_check_mode
  block:
    - name: Verify backup | Copy the backup to the host
      ansible.builtin.import_tasks: stage_backup.yml

    - name: Verify backup | Make a temporary state directory
      ansible.builtin.command:
        argv: >-
          {{ __javacluster_as_user + ['mktemp', '--directory',
             __javacluster_installed.state_directory ~ '/javacluster-restore.XXXXXX'] }}
      register: __javacluster_rehearsal
      changed_when: true
      when: not ansible_check_mode

    - name: Verify backup | Write a node.yml that names it, and no database
      ansible.builtin.template:
        src: node.yml.j2
        dest: "{{ __javacluster_staging.path }}/node.yml"
        owner: "{{ javacluster_user }}"
        mode: "0600"
      vars:
        document: >-
          {{ __javacluster_installed | combine({'state_directory': __javacluster_rehearsal.stdout,
                                                'gateway': {'allow_anonymous': true}}) }}
      diff: false

    - name: Verify backup | Restore it there
      ansible.builtin.command:
        argv: >-
          {{ __javacluster_as_user + [__javacluster_current ~ '/bin/javacluster', 'restore', '--config',
             __javacluster_staging.path ~ '/node.yml', __javacluster_staging.path ~ '/jobs.sqlite'] }}
      register: __javacluster_rehearsed
      changed_when: false
      failed_when: false
  always:
    - name: Verify backup | Remove the temporary directories
      ansible.builtin.file:
        path: "{{ item }}"
        state: absent
      loop: >-
        {{ [__javacluster_staging.path | default(''), __javacluster_rehearsal.stdout | default('')]
           | select }}
      diff: false # it would list each file of a folder

- name: Verify backup | Refuse a backup that can't be restored
  ansible.builtin.fail:
    msg: >-
      {{ __javacluster_restored_file }} can't be restored, so no gateway was stopped:
      {{ __javacluster_rehearsed.stderr or __javacluster_rehearsed.msg }}
  when: __javacluster_rehearsed.rc | default(0) != 0
