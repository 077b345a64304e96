---
# Internal: other playbooks import this one.
# Reads what the hosts have, and stops at a host of another cluster. Every playbook begins with this one.
# Only preflight.yml reads the hosts a second time in one run, because earlier plays may have changed them.
- name: Find the hosts that respond
  ansible.builtin.import_playbook: reach.yml

- name: Read what the hosts have
  hosts: >-
    {{ ['cluster', 'departing', 'jobs_database'] | select('in', groups) | list + ['&reachable']
       if reach_installs | default(false) or 'reachable' not in groups
          or not groups['reachable'] | map('extract', hostvars) | selectattr('javacluster_found', 'defined')
       else '!all' }}
  gather_facts: false
  any_errors_fatal: true
  tags: [always]
  tasks:
    - name: Go on without sudo, as verify.yml asks each node for its cluster's name
      ansible.builtin.meta: end_host
      when: not reach_needs_sudo | default(true)

    - name: Survey the host
      ansible.builtin.import_role: {name: javacluster, tasks_from: survey}

    - name: Check that the hosts belong to this cluster
      ansible.builtin.import_role: {name: pki, tasks_from: check_owner}
      vars:
        __pki_proof: "{{ survey_proof | default('authority') }}"
