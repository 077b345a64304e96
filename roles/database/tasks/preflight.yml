---
- name: Preflight | Check the distribution
  ansible.builtin.assert:
    that: ansible_facts['distribution_release'] in __database_versions
    fail_msg: >-
      the hosts of the group jobs_database need Debian 12 or 13. With another distribution, install
      PostgreSQL yourself, and set javacluster_jobs_database
    quiet: true

- name: Check that no upgrade is unfinished
  ansible.builtin.import_tasks: protect_upgrade.yml

- name: Preflight | Read the database's secrets
  ansible.builtin.slurp:
    src: "{{ __database_directory }}/secrets.json"
  register: __database_secrets_file
  failed_when: false # a new host has none
  no_log: true

- name: Preflight | Check that the hosts belong to one database
  ansible.builtin.assert:
    that: __database_found_secrets | length <= 1
    fail_msg: >-
      the hosts of jobs_database have different files {{ __database_directory }}/secrets.json, so they
      belong to different databases. Take the foreign host out of the group, or run reset.yml on it
    quiet: true

- name: Preflight | Check that no absent host may have the database
  ansible.builtin.assert:
    that: __database_found_secrets | length == 1 or __database_has_all_hosts
    fail_msg: >-
      no host of this run has the database, and a new one is created only on all hosts of jobs_database
      together. Start {{ database_hosts | difference(ansible_play_hosts) | join(', ') }}, and use no --limit
    quiet: true

- name: Preflight | Ask which packages there are
  ansible.builtin.include_role:
    name: base
    tasks_from: list_packages

- name: Preflight | Check that the host can run the database's version of PostgreSQL
  ansible.builtin.assert:
    that: >-
      __database_version == __database_offered_version
      or (__database_version < __database_offered_version
          and __database_server_package in __base_packages_there)
    fail_msg: >-
      the database has PostgreSQL {{ __database_version }}, and this host's distribution has
      {{ __database_offered_version }}. Replication needs one version, so install the host with Debian
      {{ (__database_versions | dict2items | selectattr('value', 'eq', __database_version) | first).key }}.
      See {{ __database_upgrade_manual }}
    quiet: true

- name: Preflight | Name the next step on an upgraded host
  ansible.builtin.debug:
    msg: >-
      the database keeps PostgreSQL {{ __database_version }}. When all its hosts are upgraded, run
      playbooks/upgrade_database.yml: see {{ __database_upgrade_manual }}
  when: __database_version < __database_offered_version
