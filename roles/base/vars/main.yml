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
