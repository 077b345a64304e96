---
# Once for each kind of host, so that all get the same release while somebody edits the source.
- name: Build | Build the release on the controller
  ansible.builtin.command:
    argv: "{{ __javacluster_build + item + (['--dry-run'] if ansible_check_mode else []) }}"
  loop: "{{ __javacluster_platforms }}"
  loop_control:
    label: "Python {{ item | join(' on ') }}"
  delegate_to: localhost
  run_once: true
  become: false
  vars:
    ansible_become: false
    ansible_connection: local
  register: __javacluster_built
  changed_when: "'built' in __javacluster_built.stdout"
  check_mode: false
  when: javacluster_release | length == 0

- name: Build | Show the build's warnings
  ansible.builtin.debug:
    msg: "{{ __javacluster_build_output.splitlines() }}"
  vars:
    __javacluster_build_output: "{{ __javacluster_built.results[0].stderr | default('') }}"
  run_once: true
  when: "'warning: the web page' in __javacluster_build_output"

- name: Build | Name the release
  run_once: true
  ansible.builtin.set_fact:
    __javacluster_wanted: >-
      {{ javacluster_release or __javacluster_built.results[0].stdout.split()[0] }}
