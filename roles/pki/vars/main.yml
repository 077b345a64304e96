---
# The controller's files, decrypted if ansible-vault has encrypted them; empty if missing.
__pki_authority_key: >-
  {{ lookup('ansible.builtin.file', __pki_key_path, rstrip=false) if __pki_key_path is file else '' }}
__pki_authority_certificate: >-
  {{ lookup('ansible.builtin.file', __pki_pem_path, rstrip=false) if __pki_pem_path is file else '' }}
__pki_cluster_key: >-
  {{ lookup('ansible.builtin.file', __pki_ring_path, rstrip=false) if __pki_ring_path is file else '' }}
# The certificates of earlier authorities: a host that returns with one belongs to this cluster.
__pki_replaced: >-
  {{ lookup('ansible.builtin.file', __pki_replaced_path) if __pki_replaced_path is file else '' }}
__pki_key_path: "{{ pki_controller_directory }}/authority.key"
__pki_pem_path: "{{ pki_controller_directory }}/authority.pem"
__pki_ring_path: "{{ pki_controller_directory }}/cluster.key"
__pki_replaced_path: "{{ pki_controller_directory }}/replaced.pem"
__pki_owner_path: "{{ pki_controller_directory }}/owner.token"
__pki_needs_owner: "{{ pki_role == 'gateway' and javacluster_tokens_file | default('') | length == 0 }}"
__pki_is_complete: "{{ __pki_key_path is file and __pki_pem_path is file and __pki_ring_path is file }}"
__pki_files:
  authority.key: "{{ __pki_authority_key }}"
  authority.pem: "{{ __pki_authority_certificate }}"
  cluster.key: "{{ __pki_cluster_key }}"
  replaced.pem: "{{ __pki_replaced }}"

__pki_authority_renew_days: "{{ [450, pki_authority_days | int * 2 // 3] | min }}"
# The host's certificates. The one for HTTPS has no URI, so its key can't pose as a node.
__pki_subjects:
  - file: node
    common_name: "{{ pki_role }} {{ pki_id }}"
    names: ["URI:javacluster://{{ pki_cluster }}/{{ pki_role }}/{{ pki_id }}"]
    usages: [serverAuth, clientAuth]
    installed: "{{ javacluster_found.certificate }}"
  - file: server
    common_name: HTTPS of gateway {{ pki_id }}
    names: "{{ __javacluster_https.names | default([]) }}"
    usages: [serverAuth]
    installed: "{{ javacluster_found.server_certificate | default('') }}"
__pki_subject: "{{ __pki_subjects | selectattr('file', 'equalto', __pki_file) | first }}"
# The certificates that this run has signed, by file; tasks/issue.yml adds them.
__pki_issued: {}
# The surveys by host: of the play's hosts, and of those outside --limit that were asked.
__pki_answers: "{{ __pki_asked.results | default([]) | selectattr('found', 'defined') }}"
__pki_surveys: >-
  {{ dict(ansible_play_batch | zip(ansible_play_batch | map('extract', hostvars, 'javacluster_found')))
     | combine(__pki_answers | items2dict('item', 'found')) }}
__pki_comparison: >-
  {{ __pki_files | pki_compare(__pki_surveys, directory=pki_controller_directory, passphrase=pki_passphrase,
                               is_limited=pki_excluded_hosts | length > 0) }}
