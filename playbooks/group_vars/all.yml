---
# The roles name no inventory group, and older inventories lack this one, so the playbooks derive its list.
javacluster_database_hosts: >-
  {{ groups['jobs_database'] | default([]) | difference(groups['retired'] | default([])) | sort }}
# An inventory need not have a group `peers`: the role of each host decides.
javacluster_peer_hosts: >-
  {{ groups['cluster'] | difference(groups['retired'] | default([])) | map('extract', hostvars)
     | selectattr('javacluster_role', 'equalto', 'peer') | map(attribute='inventory_hostname') | sort }}
# The controller's record of the nodes, by which a host keeps its id while it is dead or outside --limit.
__inventory_first: >-
  {{ ['gateways', 'peers', 'workers', 'cluster'] | select('in', groups) | map('extract', groups)
     | flatten | first | default(inventory_hostname) }}
__inventory_record_file: >-
  {{ hostvars[__inventory_first].pki_controller_directory
     | default(hostvars[__inventory_first].inventory_dir | default('') ~ '/secrets') }}/nodes.yml
__inventory_record: >-
  {{ lookup('ansible.builtin.file', __inventory_record_file) | from_yaml
     if __inventory_record_file is file else {} }}
firewall_monitoring: >-
  {%- set addresses = [] -%}
  {%- for host in groups['monitoring'] | default([]) | map('extract', hostvars) -%}
  {%- set _ = addresses.append(host.javacluster_address | default(host.ansible_host)
                               | default(host.inventory_hostname)) -%}
  {%- endfor -%}
  {{ addresses }}
