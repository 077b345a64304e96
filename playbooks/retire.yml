---
# Hosts that are to leave the cluster are listed in the group `retired` as well: site.yml configures the
# others without them, and then resets them. After that they can be deleted from the inventory.
- name: Find the hosts that respond
  ansible.builtin.import_playbook: survey.yml

- name: Protect the stores, unless preflight.yml has
  ansible.builtin.import_playbook: guard.yml
  when: __pki_asked is not defined and 'departing' in groups

- name: Take away what is to leave
  hosts: "{{ 'retired:&reachable' if 'retired' in groups else '!all' }}"
  gather_facts: false
  become: true
  serial: 1 # the quorum may allow for one peer, but not for two
  any_errors_fatal: true
  vars:
    retire_configs: >-
      {{ javacluster_peer_hosts | map('extract', hostvars)
         | selectattr('javacluster_found', 'defined') | map(attribute='javacluster_found.config') | select
         | map('from_yaml') }}
    # A lost peer that returns after a recovery has a quorum of its own, which serves nobody.
    retire_is_former_member: >-
      {{ retire_configs | length > 0
         and javacluster_id | int not in retire_configs | map(attribute='members') | flatten
             | map(attribute='id') | map('int') }}
  tasks:
    - name: Protect the quorum
      ansible.builtin.include_role:
        name: javacluster
        tasks_from: protect_quorum
      when: javacluster_found.running and not retire_is_former_member and not ansible_check_mode

    - name: Remove the backup timer
      ansible.builtin.include_role:
        name: backup
        tasks_from: reset

    - name: Name the backups that remain
      ansible.builtin.include_role:
        name: backup
        tasks_from: list_remaining
      vars:
        __backup_gateways: "{{ groups['gateways'] | default([]) }}"

    - name: Remove the site from Caddy
      ansible.builtin.include_role:
        name: caddy
        tasks_from: reset
      when: javacluster_role | default('') == 'gateway'

    - name: Remove the node
      ansible.builtin.include_role:
        name: javacluster
        tasks_from: reset
      vars:
        __javacluster_is_retired: true

    - name: Open the firewall again
      ansible.builtin.include_role:
        name: firewall
        tasks_from: reset

    - name: Drop the node from the controller's record
      ansible.builtin.import_role: {name: javacluster, tasks_from: record}
      vars:
        __javacluster_record_file: "{{ __inventory_record_file }}"
        __javacluster_record: >-
          {{ __inventory_record
             | combine({'nodes': __inventory_record.nodes | dict2items
                                 | rejectattr('key', 'equalto', inventory_hostname) | items2dict}) }}
      when: inventory_hostname in __inventory_record.nodes | default({})

- name: Close the firewalls to former members
  hosts: "{{ groups['admits_former_members'] | default('!all') }}" # of provision.yml
  gather_facts: false
  become: true
  roles:
    - role: firewall
      tags: [firewall]
