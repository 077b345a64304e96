---
- name: Reset | Ask systemd for the unit
  ansible.builtin.stat:
    path: /etc/systemd/system/{{ javacluster_service }}.service
  register: __javacluster_unit

- name: Reset | Stop and disable the service
  ansible.builtin.systemd_service:
    name: "{{ javacluster_service }}"
    state: stopped
    enabled: false
  when: __javacluster_unit.stat.exists

- name: Reset | Move a retired gateway's job store aside
  ansible.builtin.include_tasks: keep_store.yml
  when: __javacluster_is_retired | default(false)

- name: Reset | Leave the job store for the next installation
  ansible.builtin.include_tasks: leave_store.yml
  when: __javacluster_keeps_store

- name: Reset | Remove the node's files
  ansible.builtin.file:
    path: "{{ item }}"
    state: absent
  loop: >-
    {{ ['/etc/systemd/system/' ~ javacluster_service ~ '.service', javacluster_log_directory,
        javacluster_prefix, '/run/' ~ javacluster_service ~ '.pending']
       + ([] if __javacluster_keeps_store else [javacluster_state_directory, javacluster_directory]) }}
  diff: false # it would list each file of a folder

- name: Reset | Remove the rule for needrestart, unless it is the gateway's of this host
  ansible.builtin.file:
    path: /etc/needrestart/conf.d/javacluster.conf
    state: absent
  when: javacluster_machine is not defined

- name: Reset | Have systemd forget the unit
  ansible.builtin.systemd_service:
    daemon_reload: true
  when: __javacluster_unit.stat.exists

- name: Reset | Remove the user
  ansible.builtin.user:
    name: "{{ javacluster_user }}"
    state: absent

- name: Reset | Remove the group
  ansible.builtin.group:
    name: "{{ javacluster_user }}"
    state: absent
