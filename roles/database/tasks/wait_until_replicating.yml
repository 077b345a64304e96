---
- name: Ready | Wait until the host replicates, and the primary has a synchronous standby
  ansible.builtin.command:
    argv: ["{{ __database_command }}", wait, --timeout, "{{ database_ready_s }}"]
  changed_when: false
  when: not ansible_check_mode
