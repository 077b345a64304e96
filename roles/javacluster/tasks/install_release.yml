---
- name: Release | Refuse to go back to what is not there
  ansible.builtin.fail:
    msg: >-
      release {{ javacluster_release }} is not on this host, which has {{ javacluster_found.releases }}.
      Releases whose Python is gone do not count. Install it from its source: `-e javacluster_source=PATH`
  when: javacluster_release | length > 0

- name: Release | Name the new Python
  ansible.builtin.debug:
    msg: the node moves to Python {{ __javacluster_python }}, which needs a restart
  changed_when: true
  when: __javacluster_has_other_python

- name: Install the release
  when: not ansible_check_mode # the comparison of the node's files shows it
  block:
    - name: Release | Copy the archive
      ansible.builtin.copy:
        src: >-
          {{ javacluster_wheel_directory }}/{{ __javacluster_wanted }}-py{{ __javacluster_python }}-{{
          ansible_facts['machine'] }}-installed.tar.gz
        dest: "{{ __javacluster_path }}/"
        owner: root
        group: root
        mode: "0644"
        directory_mode: "0755"
      register: __javacluster_copied
      diff: false

    - name: Release | Make the virtual environment
      ansible.builtin.script:
        cmd: >-
          install-release {{ __javacluster_path | quote }} python{{ __javacluster_python }}
          {{ __javacluster_copied.dest | quote }}
