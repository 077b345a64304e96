---
# The workers' addresses, so that one joins with `site.yml --limit NAME`.
firewall_worker_networks: ["{{ ansible_host | regex_replace('[0-9]+$', '20/30') }}"]
# The controller reads the peers' and workers' logs and metrics. A list would close a gateway to all others.
firewall_http_allowed: >-
  {{ [] if javacluster_role == 'gateway' else [ansible_host | regex_replace('[0-9]+$', '1')] }}
