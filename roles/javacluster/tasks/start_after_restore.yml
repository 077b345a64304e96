---
# Follows the command `restore`. After a failure, the gateway starts with its previous store.
- name: Restored | Start the gateway
  ansible.builtin.systemd_service:
    name: javacluster
    state: started

- name: Restored | Fail if the command has failed
  ansible.builtin.fail:
    msg: >-
      {{ __javacluster_restored.stderr or __javacluster_restored.msg }}
      {{ __javacluster_remedy | default('') }}
  when: __javacluster_restored.rc | default(0) != 0

- name: Restored | Show what the store has now
  ansible.builtin.debug:
    msg: "{{ __javacluster_restored.stdout_lines }}"
  when: __javacluster_restored.rc is defined

- name: Restored | Wait until the gateway serves
  ansible.builtin.include_tasks: wait_until_ready.yml
  when: not ansible_check_mode
