---
# Nodes bind to literal addresses, so the controller resolves the names of `__javacluster_hosts`, also of
# those that are dead or outside --limit. A host of `__javacluster_retired` may have lost its name.
- name: Resolve the hosts' names
  run_once: true
  block:
    - name: Addresses | Resolve the names on the controller
      ansible.builtin.set_fact:
        __javacluster_resolved: >-
          {{ __javacluster_hosts | map('extract', hostvars) | javacluster_resolve(__javacluster_retired) }}

    - name: Addresses | Refuse names that have no single address
      ansible.builtin.fail:
        msg: >-
          {{ __javacluster_resolved.problems | join('. ') }}. Nothing was changed. Give each such host its IP
          address as `javacluster_address` (docs/operate/hardened-hosts.md#hosts-by-name)
      any_errors_fatal: true
      when: __javacluster_resolved.problems | length > 0

    - name: Addresses | Give each host its address
      ansible.builtin.set_fact:
        javacluster_address: "{{ __javacluster_resolved.addresses[item] }}"
      loop: "{{ __javacluster_resolved.addresses | list }}"
      delegate_to: "{{ item }}"
      delegate_facts: true
