---
# Moves the replicated database to the PostgreSQL of its upgraded hosts
# (docs/operate/maintenance.md#upgrade-debian). After an interruption, repeat it.
- name: Find the job stores
  ansible.builtin.import_playbook: stores.yml

- name: Check the inventory
  hosts: reachable
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Check that the database and a gateway take part # noqa run-once[task]
      ansible.builtin.assert:
        that:
          - javacluster_database_hosts | intersect(ansible_play_hosts) | length > 0
          - "'store_shared' in groups"
        fail_msg: >-
          the upgrade needs the hosts of the group jobs_database, and a gateway that uses them for the backup.
          Start them, and use no --limit
        quiet: true
      run_once: true

- name: Plan the upgrade, and install the new PostgreSQL
  hosts: jobs_database:&remaining
  gather_subset: [min, virtual]
  become: true
  any_errors_fatal: true
  tasks:
    - name: Plan the upgrade
      ansible.builtin.import_role: {name: database, tasks_from: plan_upgrade}

    - name: Note the first stage
      ansible.builtin.group_by:
        key: upgrade_{{ 'done' if ansible_check_mode else __database_upgrade.stage }}
      changed_when: false

- name: Back up the database
  hosts: "{{ groups['store_shared'][:1] if 'upgrade_convert' in groups else '!all' }}"
  gather_facts: false
  become: true
  any_errors_fatal: true
  vars:
    javacluster_backup_file: "" # the new backup is verified, whichever the inventory names for a restore
  tasks:
    - name: Fetch the backup
      ansible.builtin.import_role: {name: javacluster, tasks_from: backup}

    - name: Verify the backup
      ansible.builtin.import_role: {name: javacluster, tasks_from: verify_backup}

- name: Upgrade the database, while stored jobs and exercises pause
  hosts: "{{ ['upgrade_convert', 'upgrade_switch', 'upgrade_start'] | select('in', groups) or '!all' }}"
  gather_facts: false
  become: true
  strategy: linear
  any_errors_fatal: true
  tasks:
    - name: Upgrade the host
      ansible.builtin.import_role: {name: database, tasks_from: upgrade}

- name: Check that the cluster serves
  ansible.builtin.import_playbook: serving.yml

- name: Name what was skipped
  ansible.builtin.import_playbook: report.yml
