---
# The whole cluster, from bare hosts. Doing it again changes nothing. A serving cluster keeps serving, unless
# a change needs a common restart (nodes.yml).
- name: Check the inventory and the hosts
  ansible.builtin.import_playbook: preflight.yml

- name: Start the controller's build
  hosts: cluster:&reachable:!retired
  gather_facts: false
  tags: [javacluster]
  tasks:
    - name: Build the release while new hosts are prepared
      ansible.builtin.import_role:
        name: javacluster
        tasks_from: start_build

- name: Prepare the hosts
  ansible.builtin.import_playbook: provision.yml

- name: Update the nodes
  ansible.builtin.import_playbook: nodes.yml

- name: Take away what is to leave
  ansible.builtin.import_playbook: retire.yml

- name: Watch the cluster
  ansible.builtin.import_playbook: monitoring.yml

- name: See that the cluster serves
  ansible.builtin.import_playbook: serving.yml

- name: Schedule the backups
  ansible.builtin.import_playbook: schedule_backups.yml

- name: Name what was skipped
  ansible.builtin.import_playbook: report.yml

- name: The cluster serves
  hosts: gateways:&reachable:!retired
  gather_facts: false
  tasks:
    - name: Show the address and the next commands
      ansible.builtin.import_role:
        name: javacluster
        tasks_from: show_address
