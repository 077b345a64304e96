---
javacluster_role: gateway
# Who may send programs: `javacluster keys token NAME --file inventory/NAME/tokens.yml` makes a token, prints
# it once, and keeps its SHA-256 in that file, which is copied to the gateways, without a restart.
javacluster_tokens_file: "{{ inventory_dir }}/tokens.yml"
javacluster_token: "{{ vault_javacluster_token }}"
javacluster_jobs_database: "{{ vault_javacluster_jobs_database }}"
javacluster_callback_key: "{{ vault_javacluster_callback_key }}"
javacluster_udp: 8000
javacluster_tcp: 0
javacluster_http: 8888
