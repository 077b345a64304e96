---
- name: Host | Stop if a new node could not listen on its address
  ansible.builtin.fail:
    msg: >-
      {{ inventory_hostname }} does not have the address {{ __javacluster_listen }}. Nothing was changed. Set
      its javacluster_address to one of its own addresses (docs/operate/hardened-hosts.md#hosts-by-name)
  when:
    - not javacluster_found.config and not javacluster_found.has_address
    - __javacluster_listen == javacluster_address and not __javacluster_has_virtual_address
