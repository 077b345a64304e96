---
- name: Preflight | Check the members
  ansible.builtin.assert:
    that:
      - __javacluster_ids | unique | length == __javacluster_ids | length
      - javacluster_members | selectattr('role', 'equalto', 'peer') | length > 0
      - javacluster_id | int in __javacluster_ids
    fail_msg: ids must differ, at least one member must be a peer, and this host must be among them
    quiet: true

- name: Preflight | Check that the node has an address to listen on
  ansible.builtin.assert:
    that: __javacluster_listen | javacluster_is_literal
    fail_msg: >-
      a node can't listen on the name {{ __javacluster_listen }}. Use the host's IP address as
      javacluster_address, and as its `host` in javacluster_members
    quiet: true

- name: Preflight | Check that the placeholder was replaced
  ansible.builtin.assert:
    that: pki_passphrase | default('') != 'change-me'
    fail_msg: put a passphrase of your own into the inventory's vault.yml, and encrypt it with ansible-vault
    quiet: true

- name: Preflight | Check the size of a batch
  ansible.builtin.assert:
    that: javacluster_worker_batch | string is match('[1-9][0-9]*$')
    fail_msg: javacluster_worker_batch must be a number of workers, 1 or more
    quiet: true

- name: Preflight | Check the callback key
  ansible.builtin.assert:
    that: >-
      javacluster_callback_key is string
      and (javacluster_callback_key | length == 0 or javacluster_callback_key | trim | length >= 16)
    fail_msg: >-
      javacluster_callback_key must be a string of 16 characters or more: put the output of
      `openssl rand -hex 32` into the inventory's vault.yml, in quotes
    quiet: true

- name: Preflight | Check that the HTTPS certificate and its key are there
  ansible.builtin.assert:
    that: javacluster_tls_certificate_file is file and javacluster_tls_key_file is file
    fail_msg: javacluster_tls_certificate_file and javacluster_tls_key_file must both name a file
    quiet: true
  when:
    - javacluster_role == 'gateway'
    - (javacluster_tls_certificate_file ~ javacluster_tls_key_file) | length > 0

- name: Preflight | Check that the tokens are there
  ansible.builtin.assert:
    that: >-
      javacluster_tokens_file | length == 0 or javacluster_tokens_file is file or __javacluster_lacks_tokens
    fail_msg: >-
      javacluster_tokens_file: no file {{ javacluster_tokens_file }}. For an installed cluster, get it from a
      colleague, or copy {{ javacluster_directory }}/tokens.yml from a gateway: a new file would revoke all
      tokens. For a new cluster, remove the variable, and the run makes a file
    quiet: true

- name: Preflight | Check the virtual address
  ansible.builtin.include_tasks:
    file: check_address.yml
    apply: {tags: [always]}
  when: __javacluster_has_virtual_address
