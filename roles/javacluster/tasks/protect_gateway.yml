---
- name: Tokens | Stop if the gateway would lose them
  ansible.builtin.fail:
    msg: >-
      {{ inventory_hostname }} has tokens, but javacluster_tokens_file is not set. Nothing was changed. Set
      it to a copy of the gateway's {{ __javacluster_installed.gateway.tokens_file }}, or remove all tokens
      with `-e javacluster_remove_tokens=true`
  when:
    - javacluster_role == 'gateway' and not javacluster_remove_tokens | bool
    - __javacluster_installed.gateway.tokens_file | default('') | length > 0
    - __javacluster_document.gateway.tokens_file | default('') | length == 0

- name: Tokens | Stop if a new file could replace them
  ansible.builtin.fail:
    msg: >-
      {{ javacluster_tokens_file }} is missing, and a new file would revoke the gateways' tokens. Nothing was
      changed. Get it from a colleague, or copy {{ javacluster_directory }}/tokens.yml from a gateway. If
      there are no tokens yet, run on all gateways
  when:
    - __javacluster_lacks_tokens
    - >-
      __javacluster_installed.gateway.tokens_file | default('') | length > 0
      or javacluster_members | selectattr('role', 'equalto', 'gateway') | map(attribute='id')
         is not subset(ansible_play_hosts | map('extract', hostvars, 'javacluster_id'))

- name: Store | Stop if the gateway would leave its jobs and grades behind
  ansible.builtin.fail:
    msg: >-
      {{ inventory_hostname }} has its jobs and grades in its own file, and the inventory now has a database.
      Nothing was changed. Move them and complete this run with
      `ansible-playbook playbooks/move_store.yml`
  when:
    - javacluster_role == 'gateway' and javacluster_require_move | bool
    - not __javacluster_moves_store | default(false)
    - javacluster_found.config | length > 0 and not __javacluster_uses_database
    - __javacluster_document.gateway.jobs_store_file | default('', true) | length > 0
