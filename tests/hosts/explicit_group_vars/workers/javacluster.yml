---
javacluster_role: worker
javacluster_udp: 8010
javacluster_tcp: 0
javacluster_http: 8013
