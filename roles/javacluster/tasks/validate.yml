---
# The service's user runs it, so that no node restarts into a release that it can't read.
- name: Validate | Fit node.yml to the release
  ansible.builtin.command:
    argv: >-
      {{ __javacluster_as_user
         + [__javacluster_path ~ '/bin/python', '-c', lookup('ansible.builtin.file', 'fitted_settings.py')] }}
    chdir: /
    stdin: "{{ __javacluster_validation_input }}"
  register: __javacluster_host_validation
  changed_when: false
  check_mode: false
  when: __javacluster_has_release

- name: Validate | Fit node.yml to the controller's source, which stands in for the release under --check
  ansible.builtin.command:
    argv: ["{{ ansible_playbook_python }}", -c, "{{ lookup('ansible.builtin.file', 'fitted_settings.py') }}"]
    chdir: "{{ javacluster_source }}"
    stdin: "{{ __javacluster_validation_input }}"
  delegate_to: localhost
  become: false
  vars:
    ansible_become: false
    ansible_connection: local
  register: __javacluster_source_validation
  changed_when: false
  check_mode: false
  when: not __javacluster_has_release

- name: Use the result
  vars:
    __javacluster_fitted: >-
      {{ (__javacluster_host_validation if __javacluster_has_release else __javacluster_source_validation)
         .stdout | from_json }}
  block:
    - name: Validate | Refuse invalid settings
      ansible.builtin.fail:
        msg: "{{ ['node.yml would be invalid, so no node was changed:'] + __javacluster_fitted.problems }}"
      when: __javacluster_fitted.problems | length > 0

    - name: Validate | Name the settings that were left out
      ansible.builtin.debug:
        msg: >-
          WARNING: {{ __javacluster_wanted }} does not know {{ __javacluster_fitted.left_out | join(', ') }},
          and runs without these settings
      when: __javacluster_fitted.left_out | length > 0

    - name: Validate | Keep the fitted node.yml
      ansible.builtin.set_fact:
        __javacluster_text: >-
          {{ lookup('ansible.builtin.template', 'node.yml.j2',
                    template_vars={'document': __javacluster_fitted.document}) }}
        __javacluster_has_other_timings: "{{ __javacluster_fitted.has_other_timings }}"
        # Without a plan, nothing would order the steps of a change of the peers.
        __javacluster_reloads_members: >-
          {{ __javacluster_is_planned | default(false)
             and __javacluster_installed | javacluster_is_reloadable(__javacluster_fitted.document) }}

    - name: Validate | Prepare the release's JDK files while the node still serves
      ansible.builtin.include_tasks: prepare_jdk.yml
      when:
        - javacluster_role != 'gateway' and not ansible_check_mode
        - javacluster_found.running and __javacluster_wanted != javacluster_found.release
