---
__address_packages: [curl, iproute2, keepalived]
__address_directory: /etc/javacluster-address
__address_unit: /etc/systemd/system/javacluster-address.service
__address_url_host: "{{ javacluster_address | regex_replace('^(.*:.*)$', '[\\1]') }}"
__address_others: "{{ address_gateways | reject('equalto', javacluster_address) | sort }}"
__address_other_url_hosts: "{{ __address_others | map('regex_replace', '^(.*:.*)$', '[\\1]') }}"
# The interface of the gateway's own address.
__address_interface: >-
  {{ (__address_interfaces.stdout | from_json | selectattr('ifname', 'defined') | first).ifname }}
