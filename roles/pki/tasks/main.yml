---
- name: Compare the secrets, if playbooks/preflight.yml has not
  when: __pki_outdated is not defined
  block:
    - name: Survey the host
      ansible.builtin.include_role:
        name: javacluster
        tasks_from: survey

    - name: Compare the secrets
      ansible.builtin.include_tasks: compare.yml

- name: Make the authority
  ansible.builtin.include_tasks: make_authority.yml
  when: not ansible_check_mode and not __pki_is_complete

- name: Renew the authority's certificate
  ansible.builtin.include_tasks: renew_authority.yml
  when: __pki_authority_certificate | pki_ends_within(__pki_authority_renew_days, now())

- name: Issue the node's certificate
  ansible.builtin.include_tasks: issue.yml
  when: >-
    not javacluster_found.certificate
    | pki_is_valid(__pki_authority_certificate, __pki_identity, pki_renew_days, now())

- name: Hand the files to the role javacluster
  ansible.builtin.include_tasks: list_node_files.yml
