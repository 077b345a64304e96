---
# The rest of the playbook does not need this restart, so report.yml fails for it at the end.
- name: Skip a host that the database needs
  block:
    - name: Restart | Hand over
      ansible.builtin.import_tasks: hand_over.yml
  rescue:
    # move_store.yml's second pass skips the task, which overwrites its result.
    - name: Restart | Keep the reason
      ansible.builtin.set_fact:
        __database_hold_reason: >-
          {{ __database_handed_over.stderr | default(__database_handed_over.msg, true) }}

    - name: Restart | Note it for the report
      ansible.builtin.group_by:
        key: database_held
      changed_when: false

    - name: Restart | End its turn
      ansible.builtin.meta: end_host

- name: Restart | Restart etcd and PostgreSQL
  ansible.builtin.systemd_service:
    name: "{{ item }}"
    state: restarted
  loop: "{{ __database_units }}"

- name: Restart | Wait for the database
  ansible.builtin.import_tasks: wait_until_replicating.yml
