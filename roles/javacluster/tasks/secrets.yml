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
