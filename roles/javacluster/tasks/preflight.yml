---
# One task for all checks, because each task starts a process for each host.
- name: Preflight | Check the variables
  ansible.builtin.fail:
    msg: "{{ __javacluster_checks | rejectattr('holds') | map(attribute='otherwise') | first }}"
  when: __javacluster_checks | rejectattr('holds') | length > 0
  vars:
    __javacluster_checks:
      - holds: >-
          {{ __javacluster_ids | unique | length == __javacluster_ids | length
             and javacluster_members | selectattr('role', 'equalto', 'peer') | length > 0
             and javacluster_id | int in __javacluster_ids }}
        otherwise: ids must differ, at least one member must be a peer, and this host must be among them
      - holds: >-
          {{ javacluster_id | int not in __javacluster_ids or __javacluster_listen | javacluster_is_literal }}
        otherwise: >-
          a node can't listen on the name {{ __javacluster_listen }}. Use the host's IP address as
          javacluster_address, and as its `host` in javacluster_members
      - holds: "{{ pki_passphrase | default('') != 'change-me' }}"
        otherwise: >-
          put a passphrase of your own into the inventory's vault.yml, and encrypt it with ansible-vault
      - holds: "{{ javacluster_worker_batch | string is match('[1-9][0-9]*$') }}"
        otherwise: javacluster_worker_batch must be a number of workers, 1 or more
      - holds: >-
          {{ javacluster_callback_key is string
             and (javacluster_callback_key | length == 0 or javacluster_callback_key | trim | length >= 16) }}
        otherwise: >-
          javacluster_callback_key must be a string of 16 characters or more: put the output of
          `openssl rand -hex 32` into the inventory's vault.yml, in quotes
      - holds: >-
          {{ javacluster_role != 'gateway' or not javacluster_tls_certificate_file ~ javacluster_tls_key_file
             or (javacluster_tls_certificate_file is file and javacluster_tls_key_file is file) }}
        otherwise: javacluster_tls_certificate_file and javacluster_tls_key_file must both name a file
      - holds: >-
          {{ not javacluster_tokens_file or javacluster_tokens_file is file or __javacluster_lacks_tokens }}
        otherwise: >-
          javacluster_tokens_file: no file {{ javacluster_tokens_file }}. For an installed cluster, get it
          from a colleague, or copy {{ javacluster_directory }}/tokens.yml from a gateway: a new file would
          revoke all tokens. For a new cluster, remove the variable, and the run makes a file

- name: Preflight | Check the virtual address
  ansible.builtin.include_tasks:
    file: check_address.yml
    apply: {tags: [always]}
  when: __javacluster_has_virtual_address
