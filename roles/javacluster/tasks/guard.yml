---
# filter_plugins/guards.py decides. The role pki has asked the hosts outside --limit if the run's are all new.
- name: Guard | Stop if a store would be left or empty, or a token revived
  ansible.builtin.fail:
    msg: "{{ [__javacluster_problems, 'Nothing was changed.'] | flatten }}"
  vars:
    __javacluster_described: >-
      {%- set gateways = [] -%}
      {%- for host in __javacluster_gateways | map('extract', hostvars) -%}
      {%- set _ = gateways.append(host.__javacluster_intent | default({}) | combine(
            {'host': host.inventory_hostname, 'id': host.javacluster_id | int,
             'address': host.javacluster_address})) -%}
      {%- endfor -%}
      {{ gateways }}
    __javacluster_surveys: >-
      {%- set surveys = {} -%}
      {%- for answer in __pki_asked.results | default([]) if answer.found is defined -%}
      {%- set _ = surveys.update({answer.item: answer.found}) -%}
      {%- endfor -%}
      {%- for name in __javacluster_reachable if hostvars[name].javacluster_found is defined -%}
      {%- set _ = surveys.update({name: hostvars[name].javacluster_found}) -%}
      {%- endfor -%}
      {{ surveys }}
    __javacluster_may_leave: >-
      {{ __javacluster_moves_store | default(false) or not javacluster_require_move | bool }}
    __javacluster_problems: >-
      {{ __javacluster_described | javacluster_guard(
           __javacluster_surveys, retired=__javacluster_retired, recorded=javacluster_recorded | default({}),
           database_hosts=javacluster_database_hosts | default([]), lost=javacluster_lost_gateways,
           may_leave_store=__javacluster_may_leave) }}
  run_once: true
  when: __javacluster_problems | length > 0
