---
javacluster_role: gateway
# All clients in the network of these hosts may send programs without a token (docs/operate/access.md#tokens).
javacluster_role_settings:
  gateway: {allow_anonymous: true}
javacluster_udp: 8000
javacluster_tcp: 0
javacluster_http: 8888
javacluster_virtual_address: >-
  {{ networks[vagrant_provider] ~ '.19' if vagrant_ha | default(false) else '' }}
# The machines' network lies within the controller, so nobody else can read what travels there.
javacluster_https: none
