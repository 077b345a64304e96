---
- name: Upgrade | Check that all hosts take part
  ansible.builtin.assert:
    that: __database_has_all_hosts
    fail_msg: >-
      the upgrade needs all hosts of the database. Start
      {{ database_hosts | difference(ansible_play_hosts) | join(', ') }}, and use no --limit
    quiet: true

- name: Upgrade | Inspect the host
  database_upgrade:
    step: inspect
  register: __database_files

- name: Upgrade | Describe the host for the plan
  ansible.builtin.set_fact:
    __database_planned: >-
      {{ __database_files.found | combine({'name': inventory_hostname,
                                           'offered': __database_offered_version}) }}

- name: Upgrade | Plan the stages
  ansible.builtin.set_fact:
    __database_upgrade: >-
      {{ database_hosts | map('extract', hostvars, '__database_planned') | database_plan_upgrade }}

- name: Undo what an interrupted conversion has left
  ansible.builtin.import_tasks: abandon_upgrade.yml
  when: __database_upgrade.stage == 'convert' and __database_planned.version > 0

- name: Upgrade | Refuse an unsafe plan
  ansible.builtin.fail:
    msg: "{{ __database_upgrade.refusal }}. See {{ __database_upgrade_manual }}"
  run_once: true
  when: __database_upgrade.refusal | length > 0

- name: Upgrade | Show the plan
  ansible.builtin.debug:
    msg: >-
      the database {{ 'already has' if __database_upgrade.stage == 'done' else 'moves to' }}
      PostgreSQL {{ __database_offered_version }}, the version of its hosts' distribution
  run_once: true

- name: Prepare the conversion
  when: __database_upgrade.stage == 'convert' and not ansible_check_mode
  block:
    - name: Upgrade | Ask which packages there are
      ansible.builtin.import_role: {name: base, tasks_from: list_packages}

    - name: Upgrade | Install the new PostgreSQL
      ansible.builtin.import_tasks: install.yml
      vars:
        __database_packaged_version: "{{ __database_offered_version }}"
        __database_further_packages: [dbus] # for `systemd-run --wait`

    - name: Upgrade | Install the conversion's script
      ansible.builtin.copy:
        src: convert-data
        dest: "{{ __database_library }}/convert-data"
        owner: root
        group: root
        mode: "0755"

    - name: Upgrade | Wait for the old database
      ansible.builtin.import_tasks: wait_until_replicating.yml
