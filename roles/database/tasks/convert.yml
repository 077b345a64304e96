---
# Needs plan_upgrade.yml. The database is stopped afterwards, unless the conversion fails.
- name: Convert | Find the primary
  database_upgrade:
    step: inspect
  register: __database_files

- name: Convert | Choose it as the source
  ansible.builtin.set_fact:
    __database_source: >-
      {{ database_hosts | map('extract', hostvars) | rejectattr('__database_files.found.is_standby')
         | map(attribute='inventory_hostname') | first | default(database_hosts[0]) }}
    __database_stopped_at: "{{ now().timestamp() }}"
  run_once: true

- name: Convert | Stop the other hosts
  ansible.builtin.systemd_service: &stop
    name: javacluster-database
    enabled: false
    state: stopped
  when: inventory_hostname != __database_source

- name: Convert the source's data
  when: inventory_hostname == __database_source and not ansible_check_mode
  block:
    # A host that is the primary now has each acknowledged commit, and no other one can take over.
    - name: Convert | Check that the source is still the primary
      ansible.builtin.command:
        argv: ["{{ __database_command }}", wait, --primary, --timeout, "10"]
      register: __database_confirmed
      changed_when: false
      failed_when: false

    - name: Convert | Stop the source
      ansible.builtin.systemd_service: *stop
      when: __database_confirmed.rc == 0

    # The command outlives an interrupted playbook. As a unit, it ends with its servers when Patroni starts.
    - name: Convert | Run pg_upgrade
      ansible.builtin.command:
        cmd: >-
          systemd-run --unit=javacluster-database-upgrade --service-type=oneshot --wait --pipe --collect
          --uid=postgres --working-directory={{ __database_state_directory }} --setenv=LC_ALL=C
          --property=Conflicts=javacluster-database.service --property=Before=javacluster-database.service
          {{ __database_library }}/convert-data
          {{ __database_planned.version }} {{ __database_offered_version }}
      register: __database_converted
      changed_when: true
      failed_when: false
      when: __database_confirmed.rc == 0

    - name: Convert | Keep the result
      ansible.builtin.set_fact:
        __database_conversion: >-
          {{ __database_converted if __database_confirmed.rc == 0 else __database_confirmed }}

- name: Return to the old database after a failure
  when: __database_result.rc != 0
  vars:
    __database_result: "{{ hostvars[__database_source].__database_conversion }}"
  block:
    - name: Convert | Abandon the upgrade
      ansible.builtin.import_tasks: abandon_upgrade.yml

    - name: Convert | Report the failure
      ansible.builtin.fail:
        msg: |-
          {{ __database_result.stdout }}
          {{ __database_result.stderr }}
          The conversion on {{ __database_source }} failed, so the old database was started again.
          Remove the cause, and repeat the playbook. See {{ __database_upgrade_manual }}
      run_once: true

- name: Convert | Mark the host
  database_upgrade:
    step: mark
    mark:
      old: "{{ __database_planned.version }}"
      new: "{{ __database_offered_version }}"
      is_source: "{{ inventory_hostname == __database_source }}"
      stopped_at: "{{ __database_stopped_at }}"
  register: __database_files
