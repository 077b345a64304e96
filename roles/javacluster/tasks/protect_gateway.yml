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

- name: Store | Read which database the gateway uses
  ansible.builtin.slurp:
    src: "{{ javacluster_directory }}/jobs-database"
  register: __javacluster_former_database
  failed_when: false # the operator may have put it elsewhere
  no_log: true
  when: __javacluster_uses_database and __javacluster_secrets['jobs-database'] | length > 0

- name: Store | Describe the gateway's store and tokens for guard.yml
  ansible.builtin.set_fact:
    __javacluster_intent:
      state_directory: "{{ __javacluster_document.state_directory }}"
      has_database: "{{ __javacluster_document.gateway.jobs_store_file | default('', true) | length > 0 }}"
      database: "{{ __javacluster_secrets['jobs-database'] }}"
      former_database: "{{ __javacluster_former_database.content | default('') | b64decode }}"
      tokens: "{{ __javacluster_token_hashes }}"
  no_log: true
