---
# Restarts a cluster that has lost the majority of its peers or of its database's hosts, and keeps its store
# (docs/operate/maintenance.md#a-lost-majority). The new key fences the lost peers:
# no node of this cluster hears them again.
- name: Check the inventory and the hosts
  ansible.builtin.import_playbook: preflight.yml
  vars:
    preflight_may_stop: true

- name: Find out whether the database has lost its majority
  hosts: "{{ 'jobs_database:&reachable' if 'jobs_database' in groups else '!all' }}"
  gather_facts: false
  become: true
  any_errors_fatal: true
  tasks:
    - name: Count the copies
      ansible.builtin.import_role: {name: database, tasks_from: assess_loss}

    - name: Note that the database needs the recovery
      ansible.builtin.group_by:
        key: recover_database
      changed_when: false
      when: __database_is_lost

- name: Check that a majority is lost
  hosts: cluster:&reachable
  gather_facts: false
  any_errors_fatal: true
  tags: [always]
  vars:
    recover_needs_etcd: "{{ 'recover_database' in groups }}"
    recover_needs_votes: >-
      {{ 2 * recover_votes | length <= recover_voters | length
         and ansible_play_hosts | difference(groups['retired'] | default([]))
             | map('extract', hostvars, ['__javacluster_view', 'leader']) | reject('none') | length == 0 }}
    recover_absent: >-
      {{ (groups['gateways'] | default([])
          + (javacluster_peer_hosts if recover_needs_votes or not recover_needs_etcd else [])
          + (javacluster_database_hosts if recover_needs_etcd else []))
         | difference(groups['reachable']) | sort }}
    recover_found: "{{ ansible_play_hosts | map('extract', hostvars, 'javacluster_found') }}"
    recover_stamped: >-
      {{ recover_found | map(attribute='record') | select | map(attribute='voter_list') | select }}
    recover_voters: >-
      {{ (recover_stamped | max)[2] if recover_stamped
         else (recover_found | map(attribute='config') | select | first | default('') | from_yaml).members
              | default([]) | selectattr('role', 'equalto', 'peer') | map(attribute='id') | map('int') }}
    recover_votes: >-
      {{ ansible_play_hosts | map('extract', hostvars)
         | selectattr('javacluster_found.record') | selectattr('javacluster_found.record.may_vote')
         | map(attribute='javacluster_id') | map('int') | intersect(recover_voters) }}
  tasks:
    # A recovery that skipped these checks, or the new key, could leave two clusters.
    - name: Refuse to run only some tasks # noqa run-once[task]
      ansible.builtin.fail:
        msg: the recovery runs only as a whole. Nothing was changed. Run it without --tags and --skip-tags
      run_once: true
      when: ansible_run_tags | list != ['all'] or ansible_skip_tags | length > 0

    - name: Ask the node who leads
      ansible.builtin.include_role:
        name: javacluster
        tasks_from: read_cluster

    - name: Stop if a peer leads
      ansible.builtin.fail:
        msg: >-
          node {{ __javacluster_view.leader }} leads, so the majority is not lost. Nothing was changed.
          If a recovery was interrupted, site.yml completes it
      when: __javacluster_view.leader is not none and 'retired' not in group_names and not recover_needs_etcd

    - name: Stop if a necessary host is absent # noqa run-once[task]
      ansible.builtin.fail:
        msg: >-
          the recovery needs {{ recover_absent | join(', ') }}. Nothing was changed. Run it without --limit,
          and add hosts that are gone to the group `retired`. A gateway that returns with them would serve a
          second cluster: make sure that it can't start again, delete it from the inventory, and name it in
          javacluster_lost_gateways
      run_once: true
      when: recover_absent | length > 0

    - name: Stop if a majority can vote # noqa run-once[task]
      ansible.builtin.fail:
        msg: >-
          the peers {{ recover_votes | sort }} of {{ recover_voters }} have their votes, so the majority is
          not lost. Nothing was changed. site.yml starts stopped nodes; otherwise see
          docs/operate/alerts.md#javaclusternoleader
      run_once: true
      when: 2 * recover_votes | length > recover_voters | length and not recover_needs_etcd

    - name: Resolve the firewall's names while the nodes still run
      ansible.builtin.import_role: {name: firewall, tasks_from: resolve}
      when: "'retired' not in group_names"

    - name: Note that the peers need the recovery
      ansible.builtin.group_by:
        key: recover_peers
      changed_when: false
      when: recover_needs_votes

- name: Continue with the remaining copy of the database
  hosts: "{{ 'recover_database' if 'recover_database' in groups else '!all' }}"
  gather_facts: false
  become: true
  any_errors_fatal: true
  tasks:
    - name: Check that the lost hosts have replacements
      ansible.builtin.assert:
        that: javacluster_database_hosts | length >= 3
        fail_msg: the group jobs_database needs three hosts that are not retired. Nothing was changed
        quiet: true

    - name: Check that no remaining copy is retired
      ansible.builtin.assert:
        that: not ('retired' in group_names and __database_state.has_data | default(false))
        fail_msg: this host has a copy of the database, so take it out of `retired`. Nothing was changed
        quiet: true

    - name: Ask for the confirmation
      ansible.builtin.import_role: {name: database, tasks_from: confirm_loss}

    - name: Discard etcd
      ansible.builtin.import_role: {name: database, tasks_from: discard_etcd}

- name: Fence the lost peers
  hosts: "{{ 'recover_peers' if 'recover_peers' in groups else '!all' }}"
  gather_facts: false
  become: true
  any_errors_fatal: true
  tasks:
    - name: Stop the node
      ansible.builtin.include_role:
        name: javacluster
        tasks_from: stop

    - name: Replace the cluster's key
      ansible.builtin.include_role:
        name: pki
        tasks_from: change_key
      vars:
        pki_rotation: "{{ step }}"
      loop: [replace, drop]
      loop_control:
        loop_var: step
      when: "'retired' not in group_names"

- name: Start the cluster with the remaining hosts
  ansible.builtin.import_playbook: site.yml
  vars:
    nodes_is_recovery: "{{ 'recover_peers' in groups }}"
