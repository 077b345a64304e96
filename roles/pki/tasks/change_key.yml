---
# The step `pki_rotation` of a rotation, in the files of the controller and of the hosts.
- name: Key | Change the cluster's key on the controller
  ansible.builtin.copy:
    content: "{{ lookup('pki_encrypt_like', __pki_ring_path, __pki_cluster_key | pki_rotate(pki_rotation)) }}"
    dest: "{{ __pki_ring_path }}"
    decrypt: false
    follow: true
    mode: "0600"
  diff: false
  no_log: true
  run_once: true
  delegate_to: localhost
  become: false
  vars:
    ansible_become: false
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
    ansible_connection: local

- name: Key | Copy the key to the host
  ansible.builtin.copy:
    content: "{{ __pki_cluster_key }}"
    dest: "{{ pki_directory }}/cluster.key"
    owner: root
    group: "{{ pki_group }}"
    mode: "0640"
  diff: false
  no_log: true
  when: javacluster_found.key_digests | length > 0
