---
# The token comes first, so the next run completes an interrupted one.
- name: Make the first token
  delegate_to: localhost
  become: false
  throttle: 1 # all gateways get the same token
  no_log: true
  vars:
    ansible_become: false
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
    ansible_connection: local
  block:
    - name: Tokens | Make the first teacher's token
      ansible.builtin.copy:
        dest: "{{ __javacluster_teacher_file }}"
        content: "jc_{{ lookup('ansible.builtin.password', '/dev/null', chars=['hexdigits'], length=64) }}\n"
        force: false
        mode: "0600"

    - name: Tokens | Make the file of tokens
      ansible.builtin.copy:
        dest: "{{ javacluster_tokens_file }}"
        content: |
          # `javacluster keys token NAME --file` adds a token, and site.yml gives this file to the gateways.
          tokens:
          - name: teacher
            sha256: "{{ __javacluster_first_token | hash('sha256') }}"
        force: false
        mode: "0600"
