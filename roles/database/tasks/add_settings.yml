---
- name: Settings | Add those that an existing database lacks
  ansible.builtin.command:
    argv: ["{{ __database_command }}", add-settings, "{{ __database_settings | to_json }}"]
  register: __database_added_settings
  changed_when: __database_added_settings.stdout != '{}'
  run_once: true
  when: not ansible_check_mode

- name: Settings | Note whether the host needs a restart
  ansible.builtin.group_by:
    key: database_outdated_{{ 'standbys' if __database_state.is_standby | default(false) else 'primary' }}
  changed_when: false
  when:
    - __database_state.is_running
    - >-
      database_restart | bool or __database_state.needs_restart
      or __database_rendered_units is changed or __database_certificate is changed
      or 'shared_preload_libraries' in __database_added_settings.stdout | default('')
