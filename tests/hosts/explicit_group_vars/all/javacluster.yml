---
javacluster_name: example
javacluster_address: "{{ ansible_host }}"
javacluster_member:
  id: "{{ javacluster_id }}"
  role: "{{ javacluster_role }}"
  host: "{{ javacluster_address }}"
  udp: "{{ javacluster_udp }}"
  tcp: "{{ javacluster_tcp }}"
  http: "{{ javacluster_http }}"
# Everybody in the cluster but those that are to leave it.
javacluster_members: >-
  {{ groups['cluster'] | difference(groups['retired'] | default([]))
     | map('extract', hostvars, 'javacluster_member') }}
# Anything else that node.yml may say (docs/reference/configuration.md), for example:
javacluster_settings:
  # With hosts of several distributions, name the JDK for programs that ask for none, and for new hosts:
  # java: {default: 21}
  limits: {wall_s: 10, memory_bytes: 268435456}
  sandbox: {require: [namespaces, seccomp]}
