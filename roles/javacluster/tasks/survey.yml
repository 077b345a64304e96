---
- name: Survey | Read what is installed
  javacluster_survey:
    directory: "{{ javacluster_directory }}"
    state_directory: "{{ javacluster_state_directory }}"
    prefix: "{{ javacluster_prefix }}"
    service: "{{ javacluster_service }}"
    user: "{{ javacluster_user }}"
    address: "{{ javacluster_address | default('') }}"
  register: __javacluster_survey
  become: true

- name: Survey | Keep the result # noqa var-naming[no-role-prefix]
  ansible.builtin.set_fact:
    javacluster_found: "{{ __javacluster_survey.found }}"
    __base_packages_there: "{{ __javacluster_survey.found.host.packages }}"
    __base_packages_automatic: "{{ __javacluster_survey.found.host.automatic }}"
    __base_has_time_daemon: "{{ __javacluster_survey.found.host.has_time_daemon }}"
