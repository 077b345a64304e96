---
# A new key for the cluster's datagrams, and an end to the old one, while the cluster serves (X1). Three
# steps, each on every node before the next: all accept the new key, all send with it, nobody accepts the old
# one any more. The nodes reload the file; none restarts. An interrupted rotation continues in the next run.
- name: Check the inventory and the hosts
  ansible.builtin.import_playbook: preflight.yml

- name: Rotate the cluster's key
  hosts: cluster:&remaining
  gather_facts: false
  become: true
  any_errors_fatal: true
  tasks:
    - name: Check that the new key reaches every live node
      ansible.builtin.include_role:
        name: javacluster
        tasks_from: require_live_nodes

    - name: Stop at a host that has missed earlier secrets
      ansible.builtin.fail:
        msg: "{{ inventory_hostname }} has outdated secrets: run site.yml first. Nothing was changed"
      when: __pki_outdated

    - name: Take the next step
      ansible.builtin.include_role:
        name: pki
        tasks_from: rotate
      vars:
        pki_rotation: "{{ step }}"
      loop: [accept, send, drop]
      loop_control:
        loop_var: step

- name: Check that the cluster serves
  ansible.builtin.import_playbook: serving.yml

- name: Name the skipped hosts
  ansible.builtin.import_playbook: report.yml
