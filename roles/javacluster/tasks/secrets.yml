---
# A file whose variable is empty is left alone: the operator may have put it there by hand.
- name: Secrets | Write them
  ansible.builtin.copy:
    content: "{{ __javacluster_secrets[item] }}"
    dest: "{{ javacluster_directory }}/{{ item }}"
    owner: root
    group: "{{ javacluster_user }}"
    mode: "0640"
  loop: "{{ __javacluster_secrets | list }}"
  when:
    - __javacluster_secrets[item] | length > 0
    - not ansible_check_mode or __javacluster_old.content is defined # a bare host has no directory yet
  diff: false
  no_log: true
  notify: Restart javacluster # a gateway reads them only at its start

- name: Secrets | Write the HTTPS certificate and its key
  ansible.builtin.copy:
    content: |
      {{ lookup('ansible.builtin.file', javacluster_tls_certificate_file) }}
      {{ lookup('ansible.builtin.file', javacluster_tls_key_file) }}
    dest: "{{ javacluster_directory }}/https.pem"
    owner: root
    group: "{{ javacluster_user }}"
    mode: "0640"
    validate: >-
      {{ __javacluster_path }}/bin/python -c
      'import ssl, sys; ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER).load_cert_chain(sys.argv[1], password="")' %s
  when:
    - __javacluster_has_tls
    - not ansible_check_mode or __javacluster_old.content is defined
  diff: false
  notify: Reload javacluster
