---
# Needs plan_upgrade.yml. Each task must have ended on all hosts before the next one begins.
- name: Convert the primary's data
  ansible.builtin.include_tasks: convert.yml
  when: __database_upgrade.stage == 'convert'

- name: Switch to the converted data
  when: __database_upgrade.stage in ['convert', 'switch']
  block:
    - name: Upgrade | Move the old data aside
      database_upgrade:
        step: switch
      when: __database_files.found.mark | length > 0 # the replacement of a lost host has no data

    - name: Upgrade | Inspect the services
      ansible.builtin.import_tasks: inspect.yml

    # The converted data has a new system identifier, and Patroni may move to another API of etcd.
    - name: Upgrade | Delete etcd
      ansible.builtin.import_tasks: discard_etcd.yml

- name: Start the primary, and copy it to the standbys
  ansible.builtin.import_tasks: main.yml

- name: Upgrade | Measure the pause
  ansible.builtin.set_fact:
    __database_pause_s: >-
      {{ now().timestamp() - database_hosts | map('extract', hostvars, ['__database_files', 'found', 'mark'])
                             | select | map(attribute='stopped_at') | first }}
  run_once: true

- name: Upgrade | Collect the planner's statistics, which pg_upgrade omits
  ansible.builtin.command:
    cmd: >-
      runuser -u postgres -- /usr/lib/postgresql/{{ __database_version }}/bin/vacuumdb
      --host=/run/javacluster-database --all --analyze-only
    chdir: /
    creates: "{{ __database_state_directory }}/postgres/standby.signal" # only on the primary

- name: Upgrade | Remove the mark
  database_upgrade:
    step: unmark
  register: __database_files

- name: Upgrade | Report the result
  ansible.builtin.debug:
    msg: >-
      the database has PostgreSQL {{ __database_version }}. Stored jobs and exercises paused for about
      {{ __database_pause_s | int }} s. Each host keeps the old data until you remove it:
      {{ database_hosts | map('extract', hostvars, ['__database_files', 'found', 'kept']) | flatten | unique
         | join(', ') }}
  run_once: true
