---
- name: Backup | Check the directory
  ansible.builtin.assert:
    that: javacluster_backup_directory is abs
    fail_msg: name a directory on the controller with `-e javacluster_backup_directory=/ABSOLUTE/PATH`
    quiet: true

- name: Backup | Name the file
  ansible.builtin.debug:
    msg: "the backup goes to {{ __javacluster_backup }}"
  changed_when: true
  when: ansible_check_mode

- name: Backup | Make a temporary directory
  ansible.builtin.tempfile:
    state: directory
    path: /var/tmp
    prefix: javacluster-backup-
  become: false
  vars:
    ansible_become: false
  register: __javacluster_staging
  when: not ansible_check_mode

- name: Copy the job store to the controller
  when: not ansible_check_mode
  block:
    - name: Backup | Give the directory to the gateway's user
      ansible.builtin.file:
        path: "{{ __javacluster_staging.path }}"
        owner: "{{ javacluster_user }}"
      become: true

    - name: Backup | Write the copy
      ansible.builtin.command:
        argv: >-
          {{ __javacluster_as_user + [__javacluster_current ~ '/bin/javacluster', 'backup', '--config',
             __javacluster_config, __javacluster_staging.path ~ '/jobs.sqlite'] }}
      become: true
      register: __javacluster_written
      changed_when: true
      when: not ansible_check_mode

    - name: Backup | Show its contents and warnings
      ansible.builtin.debug:
        msg: "{{ __javacluster_written.stdout_lines + __javacluster_written.stderr_lines }}"
      when: not ansible_check_mode

    # With `become`, fetch would hold the whole file in memory.
    - name: Backup | Give the backup to the login user
      ansible.builtin.file:
        path: "{{ __javacluster_staging.path }}"
        owner: "{{ __javacluster_staging.uid }}"
        recurse: true
        follow: false
      become: true

    # The previous backup is replaced only by a complete file, which nobody else could read meanwhile.
    - name: Backup | Make a private directory on the controller
      ansible.builtin.file:
        path: "{{ __javacluster_backup }}.partial"
        state: directory
        mode: "0700"
      delegate_to: localhost
      become: false
      vars:
        ansible_become: false
        ansible_connection: local

    - name: Backup | Fetch the backup
      ansible.builtin.fetch:
        src: "{{ __javacluster_staging.path }}/jobs.sqlite"
        dest: "{{ __javacluster_backup }}.partial/jobs.sqlite"
        flat: true
      become: false
      vars:
        ansible_become: false

    - name: Backup | Ask whether the previous file is of the same store
      ansible.builtin.command:
        argv:
          - "{{ ansible_playbook_python }}"
          - "{{ role_path }}/../../cluster/gateway/store/rotation.py"
          - --same
          - "{{ __javacluster_backup }}"
          - "{{ __javacluster_backup }}.partial/jobs.sqlite"
      delegate_to: localhost
      become: false
      vars:
        ansible_become: false
        ansible_connection: local
      register: __javacluster_same_store
      changed_when: false
      failed_when: __javacluster_same_store.rc not in [0, 3]
      when: __javacluster_backup is file

    - name: Keep the backup of another store, such as a lost gateway's
      when: __javacluster_same_store.rc | default(0) != 0
      block:
        - name: Backup | Rename the previous file
          ansible.builtin.command:
            argv:
              - sh
              - -ec
              - kept=$(mktemp "$0.other-store-XXXXXX"); mv "$0" "$kept"; echo "$kept"
              - "{{ __javacluster_backup }}"
          delegate_to: localhost
          become: false
          vars:
            ansible_become: false
            ansible_connection: local
          register: __javacluster_other_store
          changed_when: true
          when: not ansible_check_mode

        - name: Backup | Name the previous file
          ansible.builtin.debug:
            msg: >-
              WARNING: the previous backup is of another job store, so it stays as
              {{ __javacluster_other_store.stdout }}

    - name: Backup | Make the backup private, and move it into place
      ansible.builtin.command:
        argv:
          - sh
          - -ec
          - chmod 600 "$0.partial/jobs.sqlite"; mv "$0.partial/jobs.sqlite" "$0"; rmdir "$0.partial"
          - "{{ __javacluster_backup }}"
      delegate_to: localhost
      become: false
      vars:
        ansible_become: false
        ansible_connection: local
      changed_when: true
  always:
    - name: Backup | Remove the temporary directory
      ansible.builtin.file:
        path: "{{ __javacluster_staging.path }}"
        state: absent
      become: true
