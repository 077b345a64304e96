---
# The node is stopped. The authority's certificate stays to show whose store it is. Root gets the files,
# because the next new user may get the number of their owner.
- name: Leave | Keep only the store, the authority's certificate and the revocations
  ansible.builtin.command:
    argv:
      - sh
      - -ec
      - |
        chown -Rh root:root "$0/"; rm -f "$0/record.json" "$0/owner.token"
        [ -d "$1" ] || exit 0
        umask 077; cat >"$1/tokens.seen"
        find "$1/" -mindepth 1 -maxdepth 1 ! -name authority.pem ! -name tokens.seen -exec rm -r {} +
        chown -R root:root "$1/"
      - "{{ javacluster_state_directory }}"
      - "{{ javacluster_directory }}"
    stdin: "{{ [javacluster_found] | javacluster_list_revoked_tokens | join('\n') or ' ' }}"
    expand_argument_vars: false
  changed_when: javacluster_found.config | length > 0

- name: Leave | Name the job store
  ansible.builtin.debug:
    msg: >-
      The job store, with all grades and keys, remains in {{ javacluster_state_directory }}, and site.yml uses
      it again. To delete it, repeat this run with `-e javacluster_delete_store=true`
