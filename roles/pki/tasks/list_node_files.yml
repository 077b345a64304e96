---
# The role javacluster writes these files in the node's turn to restart. Under --check, those of a new cluster
# do not exist yet.
- name: Place | Name the node's files
  ansible.builtin.set_fact:
    __pki_has_expired: >-
      {{ javacluster_found.certificate | pki_ends_within(0, now())
         or javacluster_found.authority | pki_ends_within(0, now()) }}
    __pki_node_files:
      - path: "{{ pki_directory }}/node.pem"
        when: "{{ 'node' in __pki_issued }}"
        text: "{{ __pki_issued.node | default('') }}"
        mode: "0644"
      - path: "{{ pki_directory }}/authority.pem"
        text: "{{ __pki_authority_certificate }}"
        mode: "0644"
      - path: "{{ pki_directory }}/server.pem"
        when: "{{ 'server' in __pki_issued }}"
        text: "{{ __pki_issued.server | default('') }}"
        mode: "0644"
        effect: reload
      - path: "{{ pki_directory }}/cluster.key"
        content: "{{ __pki_cluster_key }}"
        group: "{{ pki_group }}"
        mode: "0640"
      - path: "{{ pki_directory }}/owner.token"
        when: "{{ __pki_needs_owner }}"
        content: >-
          {{ lookup('ansible.builtin.file', __pki_owner_path, rstrip=false)
             if __pki_needs_owner and __pki_owner_path is file else '' }}
        group: "{{ pki_group }}"
        mode: "0640"
  no_log: true
