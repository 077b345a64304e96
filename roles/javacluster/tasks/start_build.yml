---
# Lets the controller build while new hosts install their packages. build_release.yml waits for the build,
# and repeats one that has failed. Ansible's `async` would split the interpreter's path at its spaces.
- name: Start to build the release in the background
  ansible.builtin.command:
    argv: >-
      {{ ['sh', '-c', '"$@" </dev/null >/dev/null 2>&1 &', 'sh'] + __javacluster_build + item }}
  loop: "{{ __javacluster_platforms if __javacluster_builds_ahead else [] }}"
  loop_control:
    label: "Python {{ item | join(' on ') }}"
  delegate_to: localhost
  run_once: true
  become: false
  changed_when: false
  vars:
    ansible_become: false
    ansible_connection: local
    # The role base names a distribution that is not supported.
    __javacluster_builds_ahead: >-
      {%- set hosts = ansible_play_hosts | map('extract', hostvars) | list -%}
      {{ not ansible_check_mode and not javacluster_release
         and hosts | rejectattr('javacluster_found.releases') | length > 0
         and hosts | map(attribute='ansible_facts.distribution_release') is subset(__javacluster_pythons) }}
