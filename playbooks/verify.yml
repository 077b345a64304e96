---
# Checks the cluster. A dead worker is a warning; a dead peer or gateway is an error.
- name: See that the cluster serves
  ansible.builtin.import_playbook: serving.yml
  vars:
    survey_proof: any
    reach_needs_sudo: "{{ 'jobs_database' in group_names or ansible_become | default(false) | bool }}"

- name: See that the database replicates
  hosts: "{{ 'jobs_database:&remaining' if 'jobs_database' in groups else '!all' }}"
  gather_facts: false
  become: true
  tasks:
    - name: Verify the host
      ansible.builtin.import_role:
        name: database
        tasks_from: wait_until_replicating

- name: See that the public name has a valid certificate
  hosts: gateways:&remaining
  gather_facts: false
  tasks:
    - name: Verify Caddy
      ansible.builtin.import_role: {name: javacluster, tasks_from: verify_https}

- name: Name what was skipped
  ansible.builtin.import_playbook: report.yml

- name: Fail for dead peers and gateways
  hosts: "{{ 'cluster:&unreachable' if 'unreachable' in groups else '!all' }}"
  gather_facts: false
  tasks:
    - name: Name the host
      ansible.builtin.fail:
        msg: the cluster serves, but without the {{ javacluster_role }} {{ inventory_hostname }}
      when: javacluster_role != 'worker' and 'retired' not in group_names
