---
# The roles ask apt only for what is missing, because that takes seconds each time. So would package_facts,
# which describes each package, and `apt-mark showauto`.
- name: Packages | List them
  ansible.builtin.command:
    argv:
      - sh
      - -ec
      - |
        dpkg-query --show --showformat='${db:Status-Status} ${Package} ${Provides}\n'
        marks=/var/lib/apt/extended_states
        [ ! -e $marks ] || awk -v RS= -v own="$(dpkg --print-architecture)" \
          '$4 == own && /Auto-Installed: 1/ { print "automatic", $2 }' $marks
    expand_argument_vars: false
  register: __base_listed
  changed_when: false
  check_mode: false

- name: Packages | Keep the names of those that are installed
  ansible.builtin.set_fact:
    __base_packages_there: >-
      {{ __base_listed.stdout_lines | select('match', 'installed ') | map('split') | map(attribute=1) }}
    __base_packages_automatic: >-
      {{ __base_listed.stdout_lines | select('match', 'automatic ') | map('split') | map(attribute=1) }}
    __base_has_time_daemon: >-
      {{ __base_listed.stdout_lines | select('match', 'installed .* time-daemon(,| |$)') | length > 0 }}
