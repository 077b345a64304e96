---
# Everything but the node: its secrets, its release, its configuration and its service are deploy.yml's.
- name: Find the hosts that respond
  ansible.builtin.import_playbook: survey.yml

- name: Prepare the hosts
  hosts: cluster:&remaining
  gather_facts: false
  become: true
  any_errors_fatal: true
  force_handlers: true # a profile that was written before another host failed is loaded
  vars: &variables
    # The first role installs what the others need too, because each run of apt takes seconds. Each role still
    # asks for its own packages. The role java installs its own, because it first has to choose the JDK.
    base_packages_ahead: >-
      {{ (['nftables'] if firewall_enabled | bool else []) + ['python3-cryptography', 'python3-venv'] }}
    java_cluster_hosts: >-
      {{ query('ansible.builtin.inventory_hostnames', 'cluster:!gateways')
         | reject('in', groups['unreachable'] | default([]) + groups['retired'] | default([])) }}
    # A former member is admitted until the nodes run without it, as their plan may still be refused.
    # retire.yml then closes the firewalls.
    # A new host admits the same ones as an installed host.
    provision_config: >-
      {{ javacluster_found.config | default('')
         or ansible_play_hosts | map('extract', hostvars)
            | map(attribute='javacluster_found.config', default='') | select | first | default('') }}
    provision_listed: >-
      {{ (provision_config | from_yaml or {}).members | default([]) | map(attribute='host') }}
    provision_retired: >-
      {{ groups['retired'] | default([]) | map('extract', hostvars)
         | selectattr('javacluster_found', 'defined')
         | selectattr('javacluster_found.running', 'true') | map(attribute='javacluster_address') }}
    provision_dead: >-
      {{ groups['unreachable'] | default([]) | intersect(groups['cluster'])
         | map('extract', hostvars, 'javacluster_address') }}
    firewall_leaving: >-
      {{ (provision_listed + provision_retired)
         | difference(provision_dead + javacluster_members | map(attribute='host')) }}
  pre_tasks:
    - &name_https_port
      name: Name the port of the gateway's clients
      ansible.builtin.import_role: {name: javacluster, tasks_from: name_https_port}
      tags: [firewall]

    - name: Resolve the firewall's names before any change
      ansible.builtin.import_role: {name: firewall, tasks_from: resolve}
      tags: [firewall]
  roles:
    - role: base
      tags: [base]
    - role: java
      tags: [java]
      when: javacluster_role != 'gateway'
    - role: firewall
      tags: [firewall]
  post_tasks:
    - name: Note that the firewall admits former members
      ansible.builtin.group_by:
        key: admits_former_members
      changed_when: false
      when: firewall_leaving | length > 0
      tags: [firewall]

# A retired node serves, and may lead, until the new members have joined.
- name: Admit new members on the retired hosts
  hosts: "{{ 'cluster:&departing' if 'departing' in groups else '!all' }}"
  gather_facts: false
  become: true
  any_errors_fatal: true
  vars: *variables
  pre_tasks:
    - *name_https_port
  roles:
    - role: firewall
      tags: [firewall]
      when: javacluster_found.running | default(false)
