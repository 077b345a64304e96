---
# The node is stopped. One rename keeps the store with its write-ahead log. Only root may enter the new
# directory, because the next new user may get the number of the files' owner.
- name: Keep | Move a gateway's own job store aside
  ansible.builtin.command:
    argv:
      - sh
      - -ec
      - kept=$(mktemp -d "${0%/}.retired-XXXXXX"); mv "${0%/}" "$kept/state"; echo "$kept/state"
      - "{{ javacluster_state_directory }}"
    removes: "{{ __javacluster_store }}"
  register: __javacluster_kept_store
  when: not ansible_check_mode

- name: Keep | Name the job store # noqa no-handler
  ansible.builtin.debug:
    msg: >-
      WARNING: the job store, with all grades and keys, remains on the retired host {{ inventory_hostname }}
      until you delete it: {{ __javacluster_kept_store.stdout }}
  when: __javacluster_kept_store is changed
