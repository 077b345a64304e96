---
- name: Configure | Render node.yml
  ansible.builtin.set_fact:
    __javacluster_text: >-
      {{ lookup('ansible.builtin.template', 'node.yml.j2',
                template_vars={'document': __javacluster_document}) }}
    __javacluster_has_other_timings: false
    __javacluster_reloads_members: false

- name: Configure | Have the release validate it
  ansible.builtin.include_tasks: validate.yml
  when: >-
    ansible_check_mode or __javacluster_text != javacluster_found.config
    or __javacluster_wanted != javacluster_found.release

- name: Configure | Compare the node's files
  ansible.builtin.import_tasks: update.yml
  vars:
    __javacluster_compares: true

- name: Configure | Describe the node for the plan
  ansible.builtin.set_fact:
    __javacluster_planned:
      host: "{{ inventory_hostname }}"
      id: "{{ javacluster_id | int }}"
      role: "{{ javacluster_role }}"
      action: "{{ __javacluster_pending.action }}"
      changes: "{{ __javacluster_pending.changes if javacluster_found.config else ['new node'] }}"
      duty: "{{ __javacluster_pending.duty }}"
      required_votes: "{{ __javacluster_pending.required_votes | default(0) }}"
      other_votes: "{{ __javacluster_pending.other_votes | default([]) }}"
      members: "{{ __javacluster_installed.members | default([]) }}"
      may_vote: "{{ javacluster_found.record.may_vote | default(false) }}"
      accepted: "{{ javacluster_found.record.accepted | default(0) }}"
      fence_epoch: "{{ javacluster_found.record.fence_epoch | default(0) }}"
      voter_list: "{{ javacluster_found.record.voter_list | default([]) }}"
      view: "{{ __javacluster_pending.view }}"
      offers: "{{ __javacluster_pending.offers }}"
      has_other_voters: "{{ __javacluster_has_other_voters }}"
      has_other_timings: "{{ __javacluster_has_other_timings }}"
      has_other_secrets: "{{ __pki_outdated | default(false) }}"
      has_expired: "{{ __pki_has_expired | default(false) }}"
