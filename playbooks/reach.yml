---
# Internal: other playbooks import this one.
# Finds the dead hosts, once in a run: later plays take the group `reachable`, and report.yml names the group
# `unreachable`. A dead host costs ssh's timeout of 10 s at most.
# Vagrant names its running machines in `reach_awaited`, and the new ones among them in `reach_required`.
- name: Find the hosts that respond
  # A filter and a test here make Ansible's main process load these kinds of plugins. Otherwise the process of
  # each task would load them again, which doubles the controller's CPU time.
  hosts: >-
    {{ '!all' if 'reachable' in groups
       else ['cluster', 'retired', 'monitoring'] + ['jobs_database'] | select('in', groups) | list }}
  gather_facts: false
  tags: [always]
  vars:
    reach_silent: "{{ ansible_play_hosts | reject('in', groups['reachable'] | default([])) }}"
    # New hosts may still boot, and a new cluster needs all of its peers (N5).
    reach_is_new: >-
      {{ reach_installs | default(false)
         and ansible_play_hosts | map('extract', hostvars, 'reach_attempt')
             | select('reachable') | selectattr('rc', 'equalto', 0) | length == 0
         and pki_controller_directory | default(inventory_dir ~ '/secrets') is not exists }}
    reach_wait_s: >-
      {{ javacluster_connect_s | default(0) | int
         or (300 if reach_is_new or inventory_hostname in reach_awaited | default([]) else 0) }}
    reach_missing: "{{ reach_silent | intersect(reach_required | default([])) | sort }}"
    reach_errors: |-
      {% for host in reach_silent %}
      {{ host }}: {{ hostvars[host].reach_attempt.msg | default('') | trim }}
      {% endfor %}
      See docs/troubleshooting.md#ssh-and-apt
  tasks:
    - name: Connect to the host, and look for a node
      ansible.builtin.raw: ls /etc/systemd/system/javacluster.service
      register: reach_attempt
      ignore_unreachable: true
      become: false
      changed_when: false
      failed_when: false
      check_mode: false

    - name: Wait for the host
      ansible.builtin.wait_for_connection:
        timeout: "{{ reach_wait_s }}"
      register: reach_wait
      ignore_errors: true
      become: false
      when: reach_attempt is unreachable and reach_wait_s > 0 and 'retired' not in group_names

    - name: Sort the host into its group
      ansible.builtin.group_by:
        key: >-
          {{ 'reachable'
             if reach_attempt is reachable or (reach_wait is not skipped and reach_wait is success)
             else 'unreachable' }}
      changed_when: false

    - name: Stop if no host responds # noqa run-once[task]
      ansible.builtin.fail:
        msg: "no host responds: {{ reach_silent | join(', ') }}\n{{ reach_errors }}"
      run_once: true
      any_errors_fatal: true
      when: "'reachable' not in groups"

    - name: Stop if a new machine does not respond # noqa run-once[task]
      ansible.builtin.fail:
        msg: "a new machine does not respond: {{ reach_missing | join(', ') }}\n{{ reach_errors }}"
      run_once: true
      any_errors_fatal: true
      when: reach_missing | length > 0
