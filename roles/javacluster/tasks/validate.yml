---
# Under --check, the source on the controller stands in for a release that is not on the host.
- name: Validate | Fit node.yml to the release
  ansible.builtin.command:
    argv:
      - "{{ __javacluster_path ~ '/bin/python' if __javacluster_has_release else ansible_playbook_python }}"
      - -c
      - "{{ lookup('ansible.builtin.file', 'fitted_settings.py') }}"
    chdir: "{{ '/' if __javacluster_has_release else javacluster_source }}"
    stdin: >-
      {{ {'document': __javacluster_document, 'installed': __javacluster_installed,
          'newer': __javacluster_newer_settings} | to_json }}
  delegate_to: "{{ inventory_hostname if __javacluster_has_release else 'localhost' }}"
  become: false
  register: __javacluster_validation
  changed_when: false
  check_mode: false

- name: Use the result
  vars:
    __javacluster_fitted: "{{ __javacluster_validation.stdout | from_json }}"
  block:
    - name: Validate | Refuse invalid settings
      ansible.builtin.fail:
        msg: "{{ ['node.yml would be invalid, so no node was changed:'] + __javacluster_fitted.problems }}"
      when: __javacluster_fitted.problems | length > 0

    # Earlier releases installed such inventories, so a real run refuses only a restart for a new mistake.
    - name: Validate | Report misspelt limits
      ansible.builtin.debug:
        msg: unknown keys in `limits` have no effect; correct or remove {{ __javacluster_fitted.ignored }}
      when: __javacluster_fitted.ignored | length > 0
      failed_when: >-
        ansible_check_mode or (javacluster_found.config | length > 0
        and __javacluster_fitted.ignored is not subset(__javacluster_installed.limits | default({})))

    - name: Validate | Name the settings that were left out
      ansible.builtin.debug:
        msg: "{{ __javacluster_wanted }} does not know {{ __javacluster_fitted.left_out | join(', ') }}"
      when: __javacluster_fitted.left_out | length > 0

    - name: Validate | Keep the fitted node.yml
      ansible.builtin.set_fact:
        __javacluster_text: >-
          {{ lookup('ansible.builtin.template', 'node.yml.j2',
                    template_vars={'document': __javacluster_fitted.document}) }}
        __javacluster_has_other_timings: "{{ __javacluster_fitted.has_other_timings }}"
        __javacluster_changes_voters: "{{ __javacluster_fitted.changes_voters }}"
        # Without a plan, nothing would order the steps of a change of the peers.
        __javacluster_reloads_members: >-
          {{ __javacluster_is_planned | default(false) and javacluster_found.changes_voters
             and __javacluster_installed | javacluster_is_reloadable(__javacluster_fitted.document) }}
