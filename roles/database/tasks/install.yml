---
- name: Install | Keep apt from restarting the database
  ansible.builtin.import_role: {name: base, tasks_from: restrict_needrestart}

# The clocks decide when Patroni's keys expire, and whether an attempt is late.
- name: Install | Keep the clock
  ansible.builtin.include_role:
    name: base
    tasks_from: install_clock

# The packages would start an etcd without TLS, and a PostgreSQL server of their own.
- name: Install | Mask the service of etcd's package
  ansible.builtin.file:
    src: /dev/null
    dest: /etc/systemd/system/etcd.service
    state: link
    follow: false
  when: "'etcd-server' not in __base_packages_there"

- name: Prevent the default server of PostgreSQL's package
  when: __database_server_package not in __base_packages_there
  block:
    - name: Install | Make the directory of the package's settings
      ansible.builtin.file:
        path: /etc/postgresql-common/createcluster.d
        state: directory
        owner: root
        group: root
        mode: "0755"

    - name: Install | Write the setting
      ansible.builtin.copy:
        content: "create_main_cluster = false\n"
        dest: /etc/postgresql-common/createcluster.d/javacluster.conf
        owner: root
        group: root
        mode: "0644"

- name: Install | Install PostgreSQL, Patroni and etcd
  ansible.builtin.import_role: {name: base, tasks_from: install_packages}
  vars:
    __base_subject: PostgreSQL, Patroni and etcd
    __base_requested: "{{ __database_packages + __database_further_packages | default([]) }}"
