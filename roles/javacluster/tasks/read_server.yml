---
# For a server whose unit runs `javacluster up` in a user's home directory. It changes nothing on the host.
- name: Server | Find the home directory
  ansible.builtin.shell:
    cmd: getent passwd "$(systemctl show --value --property User javacluster)"
  register: __javacluster_account
  changed_when: false
  check_mode: false

- name: Server | Read the settings and the tokens
  ansible.builtin.slurp:
    src: "{{ __javacluster_account.stdout.split(':')[5] }}/{{ item }}"
  loop: [.javacluster/cluster.json, tokens.yml, token]
  register: __javacluster_server_files
  failed_when: __javacluster_server_files.content is not defined and item != 'token'
  no_log: "{{ item == 'token' }}"

- name: Use the server's files
  vars:
    __javacluster_contents: >-
      {{ __javacluster_server_files.results | map(attribute='content', default='') | map('b64decode') }}
    __javacluster_former: "{{ (__javacluster_contents[0] | from_json).settings }}"
    __javacluster_former_url: "{{ __javacluster_former['gateway.public_url'] | default('') | trim('/') }}"
    # `up` sets java.default itself. A host with one JDK keeps it without that setting.
    __javacluster_obsolete: >-
      {{ ['gateway.trusted_proxies']
         + (['java.default'] if (__javacluster_contents[0] | from_json).jdks | length < 2 else []) }}
    __javacluster_dropped: >-
      {%- set keys = [] -%}
      {%- for key in __javacluster_former | difference(__javacluster_obsolete) | sort
          if key.split('.')[0] | extract(__javacluster_document, key.split('.')[1:]) is not defined -%}
      {%- set _ = keys.append(key) -%}
      {%- endfor -%}
      {{ keys }}
  block:
    - name: Server | Check that the students' links keep their address
      ansible.builtin.assert:
        that: __javacluster_former_url in ['', __javacluster_url]
        fail_msg: >-
          the students' links begin with {{ __javacluster_former_url }}. Nothing was changed. Set
          javacluster_public_name to {{ __javacluster_former_url | urlsplit('hostname') }}
        quiet: true

    - name: Server | Check that the inventory has the server's settings
      ansible.builtin.assert:
        that: __javacluster_dropped | length == 0
        fail_msg: >-
          the server has the settings {{ __javacluster_dropped | join(', ') }}. Nothing was changed. Put them
          into javacluster_settings; ~/.javacluster/cluster.json has their values
        quiet: true

    - name: Server | Check that the gateway keeps its own store and its tokens
      ansible.builtin.assert:
        that:
          - __javacluster_secrets['jobs-database'] | length == 0
          - javacluster_tokens_file | length > 0
          - __javacluster_lacks_tokens or __javacluster_tokens == __javacluster_contents[1]
        fail_msg: >-
          move the server with an inventory that has neither a database nor other tokens, and add these
          afterwards. Nothing was changed
        quiet: true

    - name: Give the controller the tokens
      delegate_to: localhost
      become: false
      no_log: true
      vars:
        ansible_become: false
        ansible_python_interpreter: "{{ ansible_playbook_python }}"
        ansible_connection: local
      block:
        - name: Server | Make the directory of the secrets
          ansible.builtin.file:
            path: "{{ __javacluster_teacher_file | dirname }}"
            state: directory
            mode: "0700"

        - name: Server | Write the tokens
          ansible.builtin.copy:
            dest: "{{ item.key }}"
            content: "{{ item.value }}"
            mode: "0600"
          loop: >-
            {{ {javacluster_tokens_file: __javacluster_contents[1],
                __javacluster_teacher_file: __javacluster_contents[2]} | dict2items | selectattr('value') }}
