---
# On a retired host. The gateways' backup_directory names the place of the copies, not this host's.
- name: List remaining | Look for backups
  ansible.builtin.command:
    argv: "{{ ['find'] + __backup_directories + ['-maxdepth', '2', '-name', '*.sqlite'] }}"
  vars:
    __backup_directories: >-
      {{ ([backup_directory] + __backup_gateways | map('extract', hostvars)
          | map(attribute='backup_directory', default=backup_directory)) | unique }}
  register: __backup_remaining
  changed_when: false
  failed_when: false # most hosts have no such directory
  check_mode: false

- name: List remaining | Name them
  ansible.builtin.debug:
    msg: >-
      WARNING: these backups, with all grades and keys, remain on the retired host {{ inventory_hostname }}
      until you delete them: {{ __backup_remaining.stdout_lines | sort | join(', ') }}
  when: __backup_remaining.stdout | length > 0
