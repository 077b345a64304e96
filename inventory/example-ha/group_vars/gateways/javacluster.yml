---
javacluster_role: gateway
# Who may send programs: `javacluster keys token NAME --file inventory/NAME/tokens.yml` makes a token, prints
# it once, and keeps its SHA-256 in that file, which is copied to the gateways, without a restart.
javacluster_tokens_file: "{{ inventory_dir }}/tokens.yml"
javacluster_token: "{{ vault_javacluster_token }}"
javacluster_callback_key: "{{ vault_javacluster_callback_key }}"
javacluster_udp: 8000
javacluster_tcp: 0
javacluster_http: 8888
# The one address of all gateways, and its name in your DNS. Certificate, links and LTI use the name.
javacluster_virtual_address: 192.0.2.20
javacluster_virtual_name: java.example.net
javacluster_tls_certificate_file: "{{ inventory_dir }}/secrets/fullchain.pem"
javacluster_tls_key_file: "{{ inventory_dir }}/secrets/privkey.pem"
javacluster_role_settings:
  gateway:
    lti: {url: "https://{{ javacluster_virtual_name }}:{{ javacluster_http }}"}
# A gateway that has a store of its own gets the database only from playbooks/move_store.yml.
javacluster_require_move: true
