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
  java: {default: 17}  # runs programs that ask for no version: the JDK of Debian 12 and Ubuntu 22.04
  limits: {wall_s: 10, memory_bytes: 268435456}
  sandbox: {require: [namespaces, seccomp]}
