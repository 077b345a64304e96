---
# The key and the name stay, so nodes with the old and the new certificate accept each other.
- name: Authority | Renew the authority's certificate on the controller
  ansible.builtin.copy:
    content: "{{ lookup('pki_encrypt_like', __pki_pem_path, __pki_renewed) }}"
    dest: "{{ __pki_pem_path }}"
    decrypt: false
    follow: true
    mode: "0644"
  diff: false
  run_once: true
  delegate_to: localhost
  become: false
  vars:
    ansible_become: false
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
    ansible_connection: local
    __pki_renewed: >-
      {{ __pki_authority_certificate | pki_renew_authority(pki_authority_days, now(),
         key=__pki_authority_key, passphrase=pki_passphrase) }}
