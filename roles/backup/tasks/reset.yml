---
- name: Reset | Look for the timer's and the receiver's files
  ansible.builtin.find:
    paths: ["{{ __backup_config | dirname }}", "{{ __backup_receiver_home | dirname }}"]
    patterns: ["{{ __backup_config | basename }}", "{{ __backup_receiver_home | basename }}"]
    file_type: directory
  register: __backup_found

- name: Remove the timer and the receiver's account
  when: __backup_found.matched > 0 and javacluster_machine is not defined # these belong to its gateway
  block:
    - name: Reset | Remove the timer
      ansible.builtin.include_tasks: unschedule.yml

    - name: Reset | Give the copies to root
      ansible.builtin.import_tasks: disown.yml
      vars:
        __backup_owner: "{{ __backup_receiver }}"

    - name: Reset | Remove the account
      ansible.builtin.user:
        name: "{{ __backup_receiver }}"
        state: absent

    - name: Reset | Remove the receiver's home
      ansible.builtin.file:
        path: "{{ item }}"
        state: absent
      loop: ["{{ __backup_receiver_home }}"]
      diff: false # it would list each file of a folder
