---
- name: Receiver | Trust its host key
  ansible.builtin.lineinfile:
    path: "{{ __backup_config }}/known_hosts"
    regexp: "^{{ __backup_host.item | lower | regex_escape }} "
    line: "{{ __backup_host.item | lower }} {{ __backup_host.stdout_lines[0] }}"
    create: true
    mode: "0644"

- name: Let the gateway store its backups on the receiver
  delegate_to: "{{ __backup_host.item }}"
  throttle: 1 # gateways share the receiver
  block:
    - name: Receiver | Make the account
      ansible.builtin.user:
        name: "{{ __backup_receiver }}"
        system: true
        home: "{{ __backup_receiver_home }}"
        create_home: false
        shell: /bin/sh
        password: "*" # none, but not locked, which sshd would refuse without PAM

    - name: Receiver | Make the directories
      ansible.builtin.file:
        path: "{{ item.path }}"
        state: directory
        owner: "{{ item.owner }}"
        group: "{{ item.owner }}"
        mode: "{{ item.mode }}"
      loop:
        - {path: "{{ __backup_receiver_home }}/.ssh", owner: root, mode: "0755"}
        - {path: "{{ backup_directory }}", owner: root, mode: "0755"}
        - {path: "{{ __backup_own }}", owner: "{{ __backup_receiver }}", mode: "0700"}
      loop_control:
        label: "{{ item.path }}"

    - name: Receiver | Copy the scripts
      ansible.builtin.copy:
        src: "{{ item }}"
        dest: "{{ __backup_receiver_home }}/{{ item | basename }}"
        mode: "0755"
      loop: [receive-backup, "{{ __backup_rotation }}"]
      loop_control:
        label: "{{ item | basename }}"

    - name: Receiver | Allow the gateway's key this one command
      ansible.builtin.lineinfile:
        path: "{{ __backup_receiver_home }}/.ssh/authorized_keys"
        regexp: " {{ inventory_hostname | regex_escape }}$"
        line: >-
          restrict,command="{{ __backup_receiver_home }}/receive-backup {{ __backup_own | quote }}
          {{ backup_kept }}" {{ __backup_key.content | b64decode | trim }}
        create: true
        mode: "0644"
      when: __backup_key.content is defined # --check has generated no key
