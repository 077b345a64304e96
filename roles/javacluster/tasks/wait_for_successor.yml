---
- name: Successor | Wait until another node leads
  javacluster_await:
    state: ready
    member: "{{ __javacluster_me }}"
    former_leader: "{{ javacluster_former }}"
    timeout_s: 30
    poll_s: "{{ javacluster_poll_s }}"
  register: __javacluster_succession

- name: Successor | Run a program
  ansible.builtin.include_tasks: run_program.yml
