---
- name: Configure | Make the directory of the programs
  ansible.builtin.file:
    path: "{{ __database_library }}"
    state: directory
    owner: root
    group: root
    mode: "0755"

- name: Configure | Install the programs
  ansible.builtin.copy:
    src: "{{ item }}"
    dest: "{{ __database_library }}/{{ item }}"
    owner: root
    group: root
    mode: "0755"
  loop: [javacluster_database.py, javacluster_database_health.py, javacluster_database_watchdog.py]

- name: Configure | Link the command
  ansible.builtin.file:
    src: "{{ __database_library }}/javacluster_database.py"
    dest: "{{ __database_command }}"
    state: link
    follow: false
    force: true # also replaces a plain file

- name: Configure | Render the configuration
  ansible.builtin.template:
    src: "{{ item }}.j2"
    dest: "{{ __database_directory }}/{{ item }}"
    owner: root
    group: postgres
    mode: "0640"
  loop: [hosts.json, bootstrap.sql, patroni.yml]

- name: Configure | Render the units
  ansible.builtin.template:
    src: "{{ item }}.j2"
    dest: /etc/systemd/system/{{ item }}
    owner: root
    group: root
    mode: "0644"
  loop: "{{ __database_units }}"
  register: __database_rendered_units

- name: Configure | Render the units of the health report and the watchdog
  ansible.builtin.template:
    src: "{{ item }}.service.j2"
    dest: /etc/systemd/system/{{ item }}.service
    owner: root
    group: root
    mode: "0644"
  loop: "{{ __database_monitors }}"
  register: __database_rendered_monitors

- name: Configure | Inspect the host
  ansible.builtin.command:
    argv: ["{{ __database_command }}", inspect]
  register: __database_inspected
  changed_when: false
  check_mode: false

- name: Configure | Note its state
  ansible.builtin.set_fact:
    __database_state: "{{ __database_inspected.stdout | from_json }}"
