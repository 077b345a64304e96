---
# Reads only. Each host of the play needs its survey, `javacluster_found`.
- name: Compare the controller's secrets with the hosts'
  run_once: true
  block:
    # A new host has no secrets, and one that returns has old ones: neither shows what the cluster uses.
    - name: Compare | Read the hosts outside --limit
      javacluster_survey:
        directory: "{{ hostvars[item].pki_directory | default('/etc/javacluster') }}"
        state_directory: "{{ hostvars[item].javacluster_state_directory | default('/var/lib/javacluster') }}"
        prefix: "{{ hostvars[item].javacluster_prefix | default('/opt/javacluster') }}"
      delegate_to: "{{ item }}"
      loop: "{{ pki_excluded_hosts if not __pki_comparison.current else [] }}"
      ignore_unreachable: true
      any_errors_fatal: false # which would also count an ignored unreachable host
      register: __pki_asked

    - name: Compare | Note the result
      ansible.builtin.set_fact:
        __pki_compared: "{{ __pki_comparison }}"
        __pki_name_problem: "{{ __pki_surveys | pki_check_name(pki_cluster) }}"

    - name: Compare | Stop if they differ
      ansible.builtin.fail:
        msg: "{{ __pki_name_problem or __pki_compared.problem }}"
      when: (__pki_name_problem ~ __pki_compared.problem) | length > 0

    - name: Compare | Name the vaults that are not encrypted
      ansible.builtin.debug:
        msg: "WARNING: {{ item }} is not encrypted. Run `ansible-vault encrypt {{ item }}`"
      loop: "{{ inventory_dir | default('', true) | pki_list_open_vaults }}"

- name: Compare | Note whether the host has missed new secrets
  ansible.builtin.set_fact:
    __pki_outdated: "{{ inventory_hostname in __pki_compared.outdated }}"
