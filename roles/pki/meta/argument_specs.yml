---
argument_specs:
  main:
    short_description: An authority on the controller, keys and certificates on the nodes
    description:
      - >-
        The entry points follow. They omit public variables, and `_name` stands for `__pki_name`.
      - >-
        `main` makes or renews the authority, and signs the node's certificate and a gateway's for
        HTTPS. Sets `_node_files`, `_has_expired`.
      - >-
        `check_owner` refuses a host of another cluster. Needs `javacluster_found`, `_proof`.
      - >-
        `compare` compares the controller's secrets with the hosts'. Needs `javacluster_found`. Sets
        `_outdated`.
      - >-
        `change_key`, `rotate` change the cluster's key; `rotate` also reloads it. Needs `javacluster_found`,
        `pki_rotation`.
      - >-
        `replace` makes a new authority and key. Needs `javacluster_found`.
      - >-
        `send_request` sends an operator's signed request. Needs `_call`. Sets `_challenge`, `_response`.
    options:
      pki_cluster:
        type: str
        description: The cluster's name in the certificate's javacluster://CLUSTER/ROLE/ID.
        default: '{{ javacluster_name }}'
      pki_role:
        type: str
        description: The node's role in it.
        default: '{{ javacluster_role }}'
      pki_id:
        type: int
        description: The node's id in it.
        default: '{{ javacluster_id }}'
      pki_directory:
        type: str
        description: Where the key and the certificates go, on the node.
        default: /etc/javacluster
      pki_group:
        type: str
        description: The group that may read them, on the node.
        default: javacluster
      pki_controller_directory:
        type: str
        description: Where the authority's and the cluster's keys are, on the controller. Keep a copy.
        default: '{{ inventory_dir }}/secrets'
      pki_passphrase:
        type: str
        description: Encrypts the authority's key on the controller, if it is not empty.
        no_log: true
        default: ''
      pki_authority_days:
        type: int
        description: How many days the authority's certificate is valid.
        default: 36500
      pki_node_days:
        type: int
        description: How many days a node's certificate is valid.
        default: 731
      pki_renew_days:
        type: int
        description: How many days before its end a node's certificate is issued again.
        default: "{{ [60, [450, pki_node_days | int * 2 // 3] | min] | max }}"
      pki_excluded_hosts:
        type: list
        elements: str
        description: The peers and gateways outside --limit, whose secrets a comparison may read.
        default: []
      pki_rotation:
        type: str
        description: >-
          The step of a rotation of the cluster's key: accept, send, drop or replace. Set by the playbooks.
        default: ''
