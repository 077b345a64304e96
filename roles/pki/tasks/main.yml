---
- name: Compare the secrets, if playbooks/preflight.yml has not
  ansible.builtin.include_tasks: survey.yml
  when: __pki_outdated is not defined

- name: Make the authority
  ansible.builtin.include_tasks: make_authority.yml
  run_once: true
  when: not ansible_check_mode and not __pki_is_complete

- name: Renew the authority's certificate
  ansible.builtin.include_tasks: renew_authority.yml
  run_once: true
  when: __pki_authority_certificate | pki_ends_within(__pki_authority_renew_days, now())

- name: Issue the certificates that are missing or end soon
  ansible.builtin.include_tasks: issue.yml
  # Hosts run an included file together only if their items are equal.
  loop: "{{ __pki_subjects | selectattr('names') | map(attribute='file') }}"
  loop_control:
    loop_var: __pki_file
  when: >-
    not __pki_subject.installed
    | pki_is_valid(__pki_authority_certificate, __pki_subject.names, pki_renew_days, now())

- name: Make the owner's token
  ansible.builtin.copy:
    dest: "{{ __pki_owner_path }}"
    content: "jc_{{ lookup('ansible.builtin.password', '/dev/null', chars=['hexdigits'], length=64) }}\n"
    force: false
    mode: "0600"
  delegate_to: localhost
  become: false
  throttle: 1 # all gateways get the same token
  no_log: true
  vars:
    ansible_become: false
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
    ansible_connection: local
  when: __pki_needs_owner and not ansible_check_mode and __pki_owner_path is not file

- name: Hand the files to the role javacluster
  ansible.builtin.import_tasks: list_node_files.yml
