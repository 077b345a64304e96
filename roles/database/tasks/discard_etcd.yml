---
# Needs inspect.yml. main.yml then creates a new etcd, in which a host with data becomes the primary.
- name: Stop the host's etcd
  when: __database_state.is_running | default(false) or __database_state.has_etcd_data | default(false)
  block:
    # Without this file, a reboot does not start etcd with its former members.
    - name: Discard | Delete the list of etcd's members
      ansible.builtin.file:
        path: "{{ __database_directory }}/etcd-members.env"
        state: absent
      diff: false

    - name: Discard | Stop PostgreSQL and etcd
      ansible.builtin.systemd_service:
        name: "{{ item }}"
        state: stopped
      loop: "{{ __database_units | reverse }}"

# Also what an interrupted deletion has left.
- name: Discard | Delete etcd's data
  ansible.builtin.file:
    path: "{{ __database_state_directory }}/etcd"
    state: absent
  diff: false
