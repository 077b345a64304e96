---
# A new authority and a new cluster key, because the old ones are lost or have leaked. All nodes restart
# together, and keep their data (docs/operate/ansible.md#secrets-on-the-controller).
- name: Find the hosts that respond
  ansible.builtin.import_playbook: survey.yml
  vars:
    survey_proof: name

- name: Replace the controller's secrets
  hosts: cluster:&remaining
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Check that the new secrets reach every live node
      ansible.builtin.include_role:
        name: javacluster
        tasks_from: require_live_nodes

    - name: Make new secrets
      ansible.builtin.include_role:
        name: pki
        tasks_from: replace

- name: Install them
  ansible.builtin.import_playbook: site.yml
