---
# The secrets are on the database's hosts, and not on the controller: each of these hosts has all the data
# anyway, and every checkout finds the same secrets. The cluster's own authority is not used, because etcd
# would admit each worker's certificate.
- name: Generate the secrets of a new database
  when: __database_found_secrets | length == 0
  run_once: true
  no_log: true
  block:
    - name: Secrets | Generate the authority's key
      community.crypto.openssl_privatekey_pipe:
        type: ECC
        curve: secp256r1
      register: __database_authority_key

    - name: Secrets | Make the authority's request
      community.crypto.openssl_csr_pipe:
        privatekey_content: "{{ __database_authority_key.privatekey }}"
        common_name: javacluster database authority
        use_common_name_for_san: false
        basic_constraints: ["CA:TRUE", "pathlen:0"]
        basic_constraints_critical: true
        key_usage: [keyCertSign, cRLSign]
        key_usage_critical: true
        create_subject_key_identifier: true
      register: __database_authority_request

    - name: Secrets | Make the authority's certificate
      community.crypto.x509_certificate_pipe:
        csr_content: "{{ __database_authority_request.csr }}"
        privatekey_content: "{{ __database_authority_key.privatekey }}"
        provider: selfsigned
        selfsigned_not_before: -1d
        selfsigned_not_after: +{{ __database_certificate_days }}d
      register: __database_authority_certificate

    - name: Secrets | Generate the gateways' password
      ansible.builtin.set_fact:
        __database_password: >-
          {{ lookup('ansible.builtin.password', '/dev/null', length=48, chars=['hexdigits']) }}

- name: Secrets | Take the existing or the new ones
  ansible.builtin.set_fact:
    __database_secrets: >-
      {{ __database_found_secrets[0] | b64decode | from_json if __database_found_secrets else {
           'authority_key': __database_authority_key.privatekey,
           'authority_certificate': __database_authority_certificate.certificate,
           'password': __database_password,
           'version': __database_version} }}
  no_log: true

- name: Secrets | Make the directory of the configuration
  ansible.builtin.file:
    path: "{{ __database_directory }}"
    state: directory
    owner: root
    group: postgres
    mode: "0750"

- name: Secrets | Write the database's secrets
  ansible.builtin.copy:
    content: "{{ __database_contents[item.name] }}"
    dest: "{{ __database_directory }}/{{ item.name }}"
    owner: root
    group: postgres
    mode: "{{ item.mode }}"
  loop:
    - {name: secrets.json, mode: "0600"}
    - {name: authority.pem, mode: "0644"}
    - {name: password, mode: "0640"}
  vars:
    __database_contents:
      secrets.json: "{{ __database_secrets | to_json(sort_keys=true) }}"
      authority.pem: "{{ __database_secrets.authority_certificate }}"
      password: "{{ __database_secrets.password }}"
  diff: false
  no_log: true

- name: Secrets | Generate the host's key
  community.crypto.openssl_privatekey:
    path: "{{ __database_tls.key }}"
    type: ECC
    curve: secp256r1
    owner: root
    group: postgres
    mode: "0640"
  diff: false

- name: Secrets | Make the host's request
  community.crypto.openssl_csr_pipe:
    privatekey_path: "{{ __database_tls.key }}"
    common_name: database-host
    use_common_name_for_san: false
    subject_alt_name: ["IP:{{ javacluster_address }}"]
    basic_constraints: ["CA:FALSE"]
    basic_constraints_critical: true
    key_usage: [digitalSignature]
    key_usage_critical: true
    extended_key_usage: [serverAuth, clientAuth]
  register: __database_request
  changed_when: false
  check_mode: false # it writes nothing
  diff: false

- name: Secrets | Sign the host's certificate
  community.crypto.x509_certificate:
    path: "{{ __database_tls.certificate }}"
    csr_content: "{{ __database_request.csr }}"
    provider: ownca
    ownca_path: "{{ __database_tls.authority }}"
    ownca_privatekey_content: "{{ __database_secrets.authority_key }}"
    ownca_not_before: -1d
    ownca_not_after: +{{ __database_certificate_days }}d
    owner: root
    group: root
    mode: "0644"
  register: __database_certificate
  no_log: true
