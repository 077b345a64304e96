---
# Sets __javacluster_moved_host to the gateway whose store moves; to nothing if an earlier run has moved it.
- name: Move | Check that the inventory has a database
  ansible.builtin.assert:
    that: __javacluster_document.gateway.jobs_store_file | default('') | length > 0
    fail_msg: >-
      the inventory has no job database: add the group jobs_database, or set javacluster_jobs_database
      (docs/operate/backup.md)
    quiet: true

- name: Move | Look for the gateway's own store
  ansible.builtin.stat:
    path: "{{ __javacluster_store }}"
    get_checksum: false
    get_mime: false
    get_attributes: false
  register: __javacluster_own_store

- name: Choose among the gateways
  vars:
    __javacluster_candidates: >-
      {{ ansible_play_hosts | map('extract', hostvars) | selectattr('__javacluster_own_store.stat.exists')
         | map(attribute='inventory_hostname') | select('in', [javacluster_move_from] if javacluster_move_from
                                                              else ansible_play_hosts) }}
  block:
    - name: Move | Check that the choice is certain
      ansible.builtin.assert:
        that: >-
          javacluster_move_from in ansible_play_hosts if javacluster_move_from
          else __javacluster_candidates | length <= 1 and not __javacluster_absent
        fail_msg: >-
          only one store can move: name a gateway that responds with `-e javacluster_move_from=HOST`. These
          have a store: {{ __javacluster_candidates }}. These were not asked: {{ __javacluster_absent }}
        quiet: true

    - name: Move | Keep the choice
      ansible.builtin.set_fact:
        __javacluster_moved_host: "{{ __javacluster_candidates | first | default('') }}"

# Otherwise site.yml would point the gateways to an empty database.
- name: Move | Check that a gateway without a store of its own uses the database
  ansible.builtin.assert:
    that: __javacluster_uses_database
    fail_msg: "{{ inventory_hostname }} has no store to move"
    quiet: true
  when: inventory_hostname == javacluster_move_from and not __javacluster_moved_host
