---
- name: Show the address and the next commands
  ansible.builtin.debug:
    msg: |-
      Open {{ __javacluster_url }}/ for the playground, or /dashboard. Next{{
      ', with a token in $JAVACLUSTER_TOKEN' if javacluster_tokens_file else '' }}:
        javacluster run examples/Hello.java --gateway {{ __javacluster_url }}
        javacluster status --gateway {{ __javacluster_url }}
      {% if not javacluster_tokens_file and __javacluster_owner_file is file %}
      Teach (keep this link secret): {{ __javacluster_url }}/teach#{{
      lookup('ansible.builtin.file', __javacluster_owner_file) }}
      {% endif %}
  vars:
    __javacluster_owner_file: >-
      {{ pki_controller_directory | default(inventory_dir ~ '/secrets') }}/owner.token
    __javacluster_host: "{{ __javacluster_public_host or javacluster_address }}"
    __javacluster_url: >-
      {{ 'https' if __javacluster_has_tls else 'http' }}://{{
      '[' ~ __javacluster_host ~ ']' if ':' in __javacluster_host else __javacluster_host }}:{{
      javacluster_http }}
  run_once: true
  when: not ansible_check_mode
