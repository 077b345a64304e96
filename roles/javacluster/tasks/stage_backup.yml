---
- name: Stage | Make a temporary directory
  ansible.builtin.tempfile:
    state: directory
    path: /var/tmp
    prefix: javacluster-restore-
  register: __javacluster_staging

- name: Stage | Give it to the gateway's user
  ansible.builtin.file:
    path: "{{ __javacluster_staging.path }}"
    owner: "{{ javacluster_user }}"

- name: Stage | Copy the backup to the host
  ansible.builtin.copy:
    src: "{{ __javacluster_restored_file }}"
    dest: "{{ __javacluster_staging.path }}/jobs.sqlite"
    owner: "{{ javacluster_user }}"
    mode: "0600"
  diff: false
