---
# The node is stopped. One rename keeps the store with its write-ahead log. Only root may enter the new
# directory, because the next new user may get the number of the files' owner.
- name: Keep | Move a gateway's own job store aside
  ansible.builtin.command:
    argv:
      - sh
      - -ec
      - |
        [ -e "$1" ] || [ -n "$(find "$0/" -maxdepth 1 -name 'before-restore-*')" ] || exit 0
        kept=$(mktemp -d "${0%/}.retired-XXXXXX"); mv "${0%/}" "$kept/state"; echo "$kept/state"
      - "{{ javacluster_state_directory }}"
      - "{{ __javacluster_store }}"
    removes: "{{ javacluster_state_directory }}"
  register: __javacluster_kept_store
  changed_when: __javacluster_kept_store.stdout is match('/')
  when: not ansible_check_mode

- name: Keep | Name the job store # noqa no-handler
  ansible.builtin.debug:
    msg: >-
      WARNING: the job store, with all grades and keys, remains on the retired host {{ inventory_hostname }}
      until you delete it: {{ __javacluster_kept_store.stdout }}
  when: __javacluster_kept_store is changed
