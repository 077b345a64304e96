---
# A host may lack the address that its node already has, as while its network restarts.
- name: Host | Stop if the node could not listen on a new address
  ansible.builtin.fail:
    msg: >-
      {{ inventory_hostname }} does not have the address {{ __javacluster_listen }}. Nothing was changed. Set
      its javacluster_address to one of its own addresses (docs/operate/hardened-hosts.md#hosts-by-name)
  when:
    - not javacluster_found.has_address
    - >-
      not javacluster_found.config
      or javacluster_address != __javacluster_installed.listen | default(__javacluster_running_me.host, true)
    - __javacluster_listen == javacluster_address and not __javacluster_has_virtual_address
