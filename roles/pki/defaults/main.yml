---
# The cluster's name, the node's role and its id: what its certificate says, as javacluster://CLUSTER/ROLE/ID.
pki_cluster: "{{ javacluster_name }}"
pki_role: "{{ javacluster_role }}"
pki_id: "{{ javacluster_id }}"
# On the node: where its key, its certificate and the authority's go, and the group that may read them.
pki_directory: /etc/javacluster
pki_group: javacluster
# On the controller: the authority's key and certificate, and the cluster's key for datagrams. Keep a copy of
# it.
pki_controller_directory: "{{ inventory_dir }}/secrets"
# Encrypts the authority's key on the controller, if it is not empty.
pki_passphrase: ""
# Lives of the authority and of a node, in days, and how long before its end a node's certificate is issued
# again: 450 days, so that one run a year suffices, or less if each run would otherwise renew it.
pki_authority_days: 36500
pki_node_days: 731
pki_renew_days: "{{ [60, [450, pki_node_days | int * 2 // 3] | min] | max }}"
# The peers and gateways outside --limit, whose secrets a comparison may read. Set by playbooks/preflight.yml.
pki_excluded_hosts: []
# The step of a rotation of the cluster's key: accept, send, drop or replace. Set by the playbooks.
pki_rotation: ""
