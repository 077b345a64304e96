---
# Sets `__javacluster_view` to the node's /cluster-info; without a response it has no leader and no nodes.
- name: Cluster | Ask the node about the cluster
  ansible.builtin.uri:
    url: "{{ __javacluster_http }}/cluster-info"
    timeout: 10
    use_proxy: false
  register: __javacluster_info
  check_mode: false
  failed_when: false

- name: Cluster | Note the response
  ansible.builtin.set_fact:
    __javacluster_view: "{{ __javacluster_info.json | default({'leader': none, 'nodes': []}) }}"
