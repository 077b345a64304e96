---
# `__java_is_complete` must compare all that these tasks manage.
- name: Find out which JDK the host and its cluster have
  ansible.builtin.import_tasks: survey.yml

- name: Warn if a node has lost its JDK
  ansible.builtin.debug:
    msg: >-
      WARNING: the JDK of {{ inventory_hostname }} was removed, and the host gets {{ java_package }}. Grades
      can depend on the release: see docs/operate/maintenance.md#upgrade-debian
  when:
    - javacluster_found.config | default('') | length > 0
    - __java_installed | length == 0 and java_package not in __base_packages_there

- name: Install the JDK, the libraries and the sandbox
  ansible.builtin.import_role: {name: base, tasks_from: install_packages}
  vars:
    __base_subject: the JDK, the libraries and the sandbox
    __base_requested: "{{ __java_wanted }}"

- name: Install a JDK from an archive
  ansible.builtin.include_tasks:
    file: download.yml
    apply:
      tags: [java]
  when: java_download | int > 0

# Any local program can then make them by starting bubblewrap. Ubuntu 26.04 has a profile of its own.
- name: Let bubblewrap make user namespaces
  ansible.builtin.copy:
    src: "{{ role_path }}/../../cluster/java/sandbox/apparmor-profile"
    dest: /etc/apparmor.d/bwrap
    owner: root
    group: root
    mode: "0644"
  when: ansible_facts['distribution_release'] == 'noble'
  notify: Load the profile of bubblewrap

- name: Ask the JDK for its version
  ansible.builtin.command:
    argv: [javac, -version]
  register: __java_version
  changed_when: false
  when: not ansible_check_mode

- name: Check that it is new enough
  ansible.builtin.assert:
    that: __java_version.stdout.split()[1] is version(java_oldest, '>=')
    fail_msg: "{{ __java_version.stdout }} is older than {{ java_oldest }}"
    quiet: true
  when: not ansible_check_mode
