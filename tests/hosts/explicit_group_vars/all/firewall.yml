---
# A worker in one of these networks joins with `site.yml --limit NAME`, without a run on the other hosts.
firewall_worker_networks: []
# Who may talk to the HTTP ports beside the members: here Prometheus, for the metrics. An empty list would
# open them to everybody, and a host itself may always.
firewall_http_allowed: >-
  {{ ['127.0.0.1']
     + (groups['monitoring'] | default([]) | map('extract', hostvars, 'ansible_host') | list) }}
