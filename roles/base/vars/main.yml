---
__base_known: [Debian 12, Debian 13, Ubuntu 22, Ubuntu 24, Ubuntu 26]
__base_distribution: >-
  {{ ansible_facts['distribution'] }} {{ ansible_facts['distribution_version'].split('.')[0] }}
# The arguments are validated before list_packages.yml has run.
__base_has_clock: >-
  {{ __base_has_time_daemon | default(false)
     or ansible_facts['virtualization_type'] in ['lxc', 'docker', 'podman', 'container'] }}
# What the role has on the host in the end.
__base_wanted: "{{ (base_packages + [base_time_package] + base_packages_ahead) | select | unique }}"
# After a first boot, cloud-init or unattended-upgrades may hold apt's locks for minutes.
__base_lock_s: 900
# Whether the survey has found the host as prepare.yml leaves it.
__base_is_prepared: >-
  {{ __base_distribution in __base_known
     and __base_wanted is subset(__base_packages_there)
     and not __base_wanted | intersect(__base_packages_automatic)
     and javacluster_found.host.account == [base_user, base_user, '/nonexistent', '/usr/sbin/nologin']
     and javacluster_found.host.paths == [base_directory ~ ' root ' ~ base_user ~ ' 0750',
                                          '/etc/needrestart/conf.d/javacluster.conf root root 0644']
     and javacluster_found.host.needrestart
         == lookup('ansible.builtin.file', 'javacluster.conf', rstrip=false) }}
