---
# For a playbook of your own: it updates all nodes of the play at once. playbooks/deploy.yml also orders them.
- name: Check what the role was given
  ansible.builtin.include_tasks: preflight.yml

- name: Read what is installed
  ansible.builtin.include_tasks: survey.yml

- name: Check how clients reach the gateway
  ansible.builtin.include_tasks: check_https.yml

- name: Compare the installed release with the wanted one
  ansible.builtin.include_tasks: check_release.yml
  vars:
    __javacluster_may_stop: "{{ ansible_play_batch | length >= javacluster_members | length }}"
    __javacluster_absent: []

- name: Install the release, and compare the node's files
  ansible.builtin.include_tasks: prepare.yml

- name: Refuse to change the list of peers on some of them
  ansible.builtin.assert:
    that: >-
      not __javacluster_has_other_voters
      or (not javacluster_rolling and ansible_play_hosts | length >= javacluster_members | length)
    fail_msg: >-
      the list of peers changes, and that needs all of them stopped: run playbooks/site.yml on every host
    quiet: true

- name: Stop, because the list of peers changes or the release is too old
  ansible.builtin.include_tasks: stop.yml
  when: __javacluster_has_other_voters or __javacluster_is_too_old

- name: Update the node
  ansible.builtin.include_tasks: update.yml
  when: not ansible_check_mode

- name: Serve the public name
  ansible.builtin.include_tasks: serve_https.yml

- name: Wait for the node before the next one's turn
  ansible.builtin.include_tasks: wait_until_ready.yml
  when: javacluster_rolling and not ansible_check_mode
