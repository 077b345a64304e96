---
- name: Configure | Read its configuration
  ansible.builtin.slurp:
    src: "{{ __javacluster_config }}"
  register: __javacluster_old
  failed_when: __javacluster_old.content is not defined and 'not found' not in __javacluster_old.msg

- name: Configure | Ask whether the list of peers changes
  ansible.builtin.set_fact:
    __javacluster_voters_changed: >-
      {{ __javacluster_old.content is defined
         and ((__javacluster_old.content | b64decode | from_yaml).members
              | selectattr('role', 'equalto', 'peer') | map(attribute='id') | map('int') | sort)
             != __javacluster_voters }}

- name: Configure | Refuse to change the list of peers on some of them
  ansible.builtin.assert:
    that: >-
      not __javacluster_voters_changed
      or (not javacluster_rolling and ansible_play_hosts | length >= javacluster_members | length)
    fail_msg: >-
      the list of peers changes, and that needs all of them stopped: run playbooks/site.yml on every host (N1)
    quiet: true

- name: Configure | Copy the tokens
  ansible.builtin.copy:
    src: "{{ javacluster_tokens_file }}"
    dest: "{{ javacluster_directory }}/tokens.yml"
    owner: root
    group: "{{ javacluster_user }}"
    mode: "0640"
    validate: "{{ __javacluster_path }}/bin/javacluster keys list --file %s"
  when:
    - javacluster_tokens_file | length > 0
    - not ansible_check_mode
  notify: Reload javacluster

- name: Configure | Write the secrets
  ansible.builtin.include_tasks: secrets.yml

- name: Configure | Leave out what the release does not know yet
  ansible.builtin.command:
    argv:
      - "{{ __javacluster_path }}/bin/python"
      - -c
      - "{{ lookup('ansible.builtin.file', 'fitted_settings.py') }}"
    stdin: "{{ {'document': __javacluster_document, 'newer': __javacluster_newer_settings} | to_json }}"
  register: __javacluster_fitted
  changed_when: false
  when:
    - not ansible_check_mode
    - __javacluster_has_newer

- name: Configure | Say what that is
  ansible.builtin.debug:
    msg: >-
      {{ __javacluster_wanted }} does not know
      {{ (__javacluster_fitted.stdout | from_json).left_out | join(', ') }}
  when:
    - __javacluster_fitted.stdout is defined
    - (__javacluster_fitted.stdout | from_json).left_out | length > 0

- name: Configure | Render node.yml
  ansible.builtin.template:
    src: node.yml.j2
    dest: "{{ __javacluster_config }}"
    owner: root
    group: "{{ javacluster_user }}"
    mode: "0640"
    validate: "{{ __javacluster_path }}/bin/javacluster check-config %s"
  when: not ansible_check_mode or __javacluster_old.content is defined
  notify: Restart javacluster

# Not before its configuration is known to fit: until here the old release would start again with the old one.
- name: Configure | Make it the current release
  ansible.builtin.file:
    src: "releases/{{ __javacluster_wanted }}"
    dest: "{{ __javacluster_current }}"
    state: link
  notify: Restart javacluster
  when: not ansible_check_mode

- name: Configure | Make the directories of its state and its logs
  ansible.builtin.file:
    path: "{{ item.path }}"
    state: directory
    owner: "{{ javacluster_user }}"
    group: "{{ javacluster_user }}"
    mode: "{{ item.mode }}"
  loop:
    - {path: "{{ javacluster_state_directory }}", mode: "0700"}
    - {path: "{{ javacluster_log_directory }}", mode: "0750"}
  loop_control:
    label: "{{ item.path }}"
  when: not ansible_check_mode

- name: Configure | Make its durable record
  ansible.builtin.command:
    argv: "{{ __javacluster_init + ['--record-only'] }}"
  register: __javacluster_record
  changed_when: "'made' in __javacluster_record.stdout"
  failed_when: >-
    __javacluster_record.rc != 0 and 'another list of peers' not in __javacluster_record.stderr
  when: not ansible_check_mode

# The record knows better than node.yml, which a run that was broken off may have written already.
- name: Configure | Refuse to accept the list of peers on some of them
  ansible.builtin.assert:
    that: >-
      __javacluster_record.rc | default(0) == 0
      or (not javacluster_rolling and ansible_play_hosts | length >= javacluster_members | length)
    fail_msg: >-
      the list of peers changes, and that needs all of them stopped: run playbooks/site.yml on every host (N1)
    quiet: true

# Every host of the play comes to the end of one task before any begins the next: all are stopped before one
# accepts.
- name: Configure | Stop, because the list of peers changed
  ansible.builtin.systemd_service:
    name: javacluster
    state: stopped
  when:
    - not ansible_check_mode
    - __javacluster_record.rc != 0

- name: Configure | Accept the list of peers
  ansible.builtin.command:
    argv: "{{ __javacluster_init + ['--voters'] }}"
  changed_when: true
  when:
    - not ansible_check_mode
    - __javacluster_record.rc != 0

- name: Configure | Render the unit
  ansible.builtin.template:
    src: javacluster.service.j2
    dest: /etc/systemd/system/javacluster.service
    owner: root
    group: root
    mode: "0644"
  notify: Restart javacluster
