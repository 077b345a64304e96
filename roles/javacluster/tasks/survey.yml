---
- name: Survey | Read what is installed
  javacluster_survey:
    directory: "{{ javacluster_directory }}"
    state_directory: "{{ javacluster_state_directory }}"
    prefix: "{{ javacluster_prefix }}"
    service: "{{ javacluster_service }}"
    address: "{{ javacluster_address | default('') }}"
  register: __javacluster_survey
  become: true

- name: Survey | Keep the result
  ansible.builtin.set_fact:
    javacluster_found: "{{ __javacluster_survey.found }}"
