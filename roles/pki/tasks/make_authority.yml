---
# compare.yml has made sure that no host has what is missing here.
- name: Make the authority
  run_once: true
  delegate_to: localhost
  become: false
  vars:
    ansible_become: false
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
    ansible_connection: local
  block:
    - name: Authority | Make the directory of the secrets
      ansible.builtin.file:
        path: "{{ pki_controller_directory }}"
        state: directory
        mode: "0700"

    - name: Authority | Keep the secrets out of any Git repository
      ansible.builtin.copy:
        dest: "{{ pki_controller_directory }}/.gitignore"
        content: "*\n"
        force: false
        mode: "0644"

    - name: Authority | Say that the key has no passphrase
      ansible.builtin.debug:
        msg: >-
          {{ __pki_key_path }} gets no passphrase, because pki_passphrase is not set. Only you can read it.
          Before you copy or share its folder, encrypt the keys and tokens there with `ansible-vault encrypt`
      when: not pki_passphrase and __pki_key_path is not file

    - name: Authority | Make the authority's key
      community.crypto.openssl_privatekey:
        path: "{{ __pki_key_path }}"
        type: ECC
        curve: secp256r1
        regenerate: never # another passphrase is an error, and not a reason for another authority
        passphrase: "{{ pki_passphrase | ternary(pki_passphrase, omit) }}"
        cipher: "{{ pki_passphrase | ternary('auto', omit) }}"
        mode: "0600"
      no_log: true
      when: __pki_key_path is not file

    - name: Authority | Make the authority's request
      community.crypto.openssl_csr_pipe:
        privatekey_content: "{{ __pki_authority_key }}"
        privatekey_passphrase: "{{ pki_passphrase | ternary(pki_passphrase, omit) }}"
        subject_ordered:
          - O: javacluster
          - CN: "{{ pki_cluster }}"
        use_common_name_for_san: false
        basic_constraints: ["CA:TRUE", "pathlen:0"]
        basic_constraints_critical: true
        key_usage: [keyCertSign, cRLSign]
        key_usage_critical: true
        create_subject_key_identifier: true
      register: __pki_authority_request
      changed_when: false
      no_log: true

    - name: Authority | Make the authority's certificate
      community.crypto.x509_certificate:
        path: "{{ __pki_pem_path }}"
        csr_content: "{{ __pki_authority_request.csr }}"
        privatekey_content: "{{ __pki_authority_key }}"
        privatekey_passphrase: "{{ pki_passphrase | ternary(pki_passphrase, omit) }}"
        provider: selfsigned
        selfsigned_not_before: -1d
        selfsigned_not_after: "+{{ pki_authority_days }}d"
        mode: "0644"
      no_log: true
      when: __pki_pem_path is not file

    - name: Authority | Make the cluster's key
      ansible.builtin.copy:
        dest: "{{ __pki_ring_path }}"
        content: "{{ '' | pki_rotate('replace') }}"
        force: false
        mode: "0600"
      no_log: true
