---
# Who reaches the gateways, beside the members and Prometheus: the networks of those who send programs. The
# gateway asks them for a token besides.
firewall_http_allowed: >-
  {{ ['198.51.100.0/24']
     + (groups['monitoring'] | default([]) | map('extract', hostvars, 'ansible_host') | list) }}
