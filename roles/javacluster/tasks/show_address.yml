---
- name: Show the address and the next commands
  ansible.builtin.debug:
    msg: |-
      Open {{ __javacluster_url }}/ for the playground, or /dashboard.
      {% if __javacluster_teacher_token %}
      Teach at {{ __javacluster_url }}/teach with the token in {{ __javacluster_teacher_file }}
      {% elif not javacluster_tokens_file and __javacluster_owner_file is file %}
      Teach (keep this link secret): {{ __javacluster_url }}/teach#{{
      lookup('ansible.builtin.file', __javacluster_owner_file) }}
      {% endif %}
      {% if __javacluster_ca_file %}
      The cluster's own authority signs the certificate, so clients need {{ __javacluster_ca_file }}
      {% endif %}
      Next{{ ', with a token in $JAVACLUSTER_TOKEN'
             if javacluster_tokens_file and not __javacluster_teacher_token else '' }}:
        export{% for name, value in __javacluster_exports.items() if value %} {{ name }}={{ value | quote }}{%
        endfor %}

        javacluster run examples/Hello.java
        javacluster status
  vars:
    __javacluster_exports:
      JAVACLUSTER_GATEWAY: "{{ __javacluster_url }}"
      JAVACLUSTER_TOKEN_FILE: "{{ __javacluster_teacher_token and __javacluster_teacher_file }}"
      JAVACLUSTER_CA_FILE: "{{ __javacluster_ca_file }}"
  run_once: true
  when: not ansible_check_mode
