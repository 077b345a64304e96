---
- name: Run a program
  ansible.builtin.import_tasks: run_program.yml

- name: Verify | Check that a gateway serves at the virtual address
  ansible.builtin.uri:
    url: >-
      http://{{ '[' ~ javacluster_virtual_address ~ ']' if ':' in javacluster_virtual_address
                else javacluster_virtual_address }}:{{ javacluster_http }}/readyz
    use_proxy: false
    timeout: 3
  register: __javacluster_virtual_response
  until: __javacluster_virtual_response is succeeded
  retries: 10
  delay: 1
  when: __javacluster_has_virtual_address
