---
- name: Program | Run a program
  ansible.builtin.uri:
    url: "{{ __javacluster_http }}/compileandrun"
    method: POST
    headers: >-
      {{ {'Content-Type': 'text/x-java-source', 'Cache-Control': 'no-cache'}
         | combine({'Authorization': 'Bearer ' ~ __javacluster_token} if __javacluster_token else {}) }}
    body: >-
      public class Verify { public String run() { return "verified {{ inventory_hostname }}"; } }
    return_content: true
    timeout: 60
    use_proxy: false
  register: __javacluster_run
  until: __javacluster_run is succeeded
  retries: 3
  delay: 2
  no_log: "{{ __javacluster_token | length > 0 }}"
  when: __javacluster_token | length > 0 or javacluster_tokens_file | length == 0
  failed_when: __javacluster_run.content | default('') != 'verified ' ~ inventory_hostname

- name: Program | Say why none ran
  ansible.builtin.debug:
    msg: "WARNING: no test program ran on {{ inventory_hostname }}: set javacluster_token to a valid token"
  when: __javacluster_run is skipped
