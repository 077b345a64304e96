---
javacluster_name: vagrant
javacluster_id: "{{ number - 10 }}"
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
javacluster_settings:
  java: {default: "{{ default_java }}", serve_early: true}
