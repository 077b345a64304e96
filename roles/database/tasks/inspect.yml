---
# Sets `__database_state`, unless the host is empty.
- name: State | Inspect the host
  ansible.builtin.command:
    argv: ["{{ __database_command }}", inspect]
    removes: "{{ __database_directory }}/hosts.json"
  register: __database_inspected
  changed_when: false
  check_mode: false

- name: State | Note its state
  ansible.builtin.set_fact:
    __database_state: "{{ __database_inspected.stdout | from_json }}"
  when: __database_inspected.start is not none # the command has run
