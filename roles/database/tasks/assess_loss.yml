---
# Sets `__database_is_lost`: too few hosts have their data for a majority of etcd. Changes nothing.
- name: Check that no upgrade is unfinished
  ansible.builtin.import_tasks: protect_upgrade.yml

- name: Inspect the host
  ansible.builtin.import_tasks: inspect.yml

# A database to which the inventory adds many hosts at once has few copies too.
- name: Loss | Ask whether the database commits
  ansible.builtin.command:
    argv: ["{{ __database_command }}", wait]
  register: __database_commits
  changed_when: false
  failed_when: false
  check_mode: false
  when: __database_state.has_data | default(false)

- name: Loss | Decide whether the majority is lost
  ansible.builtin.set_fact:
    __database_is_lost: >-
      {{ __database_states | selectattr('has_data') | length > 0
         and 2 * __database_intact_states | length <= database_hosts | length
         and 0 not in ansible_play_hosts | map('extract', hostvars, '__database_commits')
                      | map(attribute='rc', default=1) }}
