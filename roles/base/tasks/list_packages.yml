---
# The roles ask apt only for what is missing, because that takes seconds each time. So would package_facts,
# which describes each package; the names are enough.
- name: Packages | List them
  ansible.builtin.command:
    argv: [dpkg-query, --show, "--showformat=${db:Status-Status} ${Package} ${Provides}\\n"]
  register: __base_listed
  changed_when: false
  check_mode: false

- name: Packages | Keep the names of those that are installed
  ansible.builtin.set_fact:
    __base_packages_there: >-
      {{ __base_listed.stdout_lines | select('match', 'installed ') | map('split') | map(attribute=1) }}
    __base_has_time_daemon: >-
      {{ __base_listed.stdout_lines | select('match', 'installed .* time-daemon(,| |$)') | length > 0 }}
