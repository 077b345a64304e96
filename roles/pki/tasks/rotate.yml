---
- name: Change the key's files
  ansible.builtin.include_tasks: change_key.yml

- name: Reload the key
  when: javacluster_found.running
  block:
    - name: Rotate | Note the time
      ansible.builtin.command: date +%s.%6N
      register: pki_reload_time
      changed_when: false
      when: not ansible_check_mode

    - name: Rotate | Have the node read the key
      ansible.builtin.systemd_service:
        name: "{{ javacluster_service | default('javacluster') }}"
        state: reloaded

    - name: Rotate | See that the node has taken it
      ansible.builtin.command:
        argv:
          - journalctl
          - --unit={{ javacluster_service | default('javacluster') }}
          - --since=@{{ pki_reload_time.stdout }}
          - --grep=keys (not )?read again
          - --output=cat
          - --quiet
      register: pki_taken
      changed_when: false
      retries: 10
      delay: 1
      until: pki_taken.stdout | length > 0
      when: not ansible_check_mode
      failed_when: "pki_taken.stdout | length == 0 or 'not read again' in pki_taken.stdout"
