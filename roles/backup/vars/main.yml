---
# The node's places, with the defaults of the role javacluster.
__backup_user: "{{ javacluster_user | default('javacluster') }}"
__backup_program: "{{ javacluster_prefix | default('/opt/javacluster') }}/current/bin/javacluster"
__backup_node_config: "{{ javacluster_directory | default('/etc/javacluster') }}/node.yml"
__backup_state: "{{ javacluster_state_directory | default('/var/lib/javacluster') }}"
# The gateway reads this file (cluster/gateway/store/state_files.py).
__backup_record: "{{ __backup_state }}/scheduled-backup.json"

__backup_own: "{{ backup_directory }}/{{ inventory_hostname }}"
__backup_config: /etc/javacluster-backup
__backup_retired_receivers: "{{ backup_copy_hosts | select('in', __backup_retired | default([])) | list }}"
__backup_receivers: >-
  {{ backup_copy_hosts | reject('in', [inventory_hostname] + __backup_retired_receivers) | list }}
# The account that receives copies. Its home belongs to root.
__backup_receiver: javacluster-backup
__backup_receiver_home: /var/lib/javacluster-backup
