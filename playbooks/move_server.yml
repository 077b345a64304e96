---
# Takes over a server whose unit runs `javacluster up`, with its store and its tokens, and then runs site.yml
# (docs/operate/one-server.md#move-a-server-that-runs-up). The former cluster's files stay.
- name: Check the inventory and the hosts
  ansible.builtin.import_playbook: preflight.yml
  vars:
    reach_moves_server: true

- name: Check the server, and fetch its tokens
  hosts: gateways:&remaining
  gather_facts: false
  become: true
  any_errors_fatal: true
  tasks:
    - name: Compare the server with the inventory
      ansible.builtin.include_role: {name: javacluster, tasks_from: read_server}
      when: "'bin/javacluster up' in reach_attempt.stdout"

- name: Prepare the hosts while the server still serves
  ansible.builtin.import_playbook: provision.yml

- name: Stop the server, and copy its store
  hosts: gateways:&remaining
  gather_facts: false
  become: true
  any_errors_fatal: true
  tasks:
    - name: Take the store over
      ansible.builtin.include_role: {name: javacluster, tasks_from: take_server}
      when: __javacluster_account is defined and not ansible_check_mode

- name: Install the nodes
  ansible.builtin.import_playbook: site.yml
  when: not ansible_check_mode
