---
javacluster_role: peer
javacluster_udp: 8010
javacluster_tcp: 8012
javacluster_http: 8013
