---
# Collects what vars/main/ needs to choose the JDK.
- name: Survey | Ask which packages there are
  ansible.builtin.import_role:
    name: base
    tasks_from: list_packages
  when: __base_packages_there is not defined # with `--tags java`

# Delegation also reaches the hosts that `--limit` leaves out.
- name: Survey | Ask the cluster's other hosts for their JDKs
  ansible.builtin.command:
    argv: [dpkg-query, --show, "--showformat=${db:Status-Status} ${Package}\\n", openjdk-*-jdk-headless]
  delegate_to: "{{ item }}"
  loop: "{{ java_cluster_hosts | reject('equalto', inventory_hostname) }}"
  register: __java_listed
  become: false
  vars:
    ansible_become: false
  changed_when: false
  failed_when: false # no package matches
  check_mode: false
  ignore_unreachable: true
  when:
    - __java_offered | length > 1
    - __java_own_choices | length == 0
