---
- name: Configure | Find the interface of the gateway's address
  ansible.builtin.command:
    argv: [ip, -json, address, show, to, "{{ javacluster_address }}"]
  register: __address_interfaces
  changed_when: false
  check_mode: false

- name: Configure | Find the interface whose subnet has the virtual address
  ansible.builtin.command:
    argv: [ip, -json, route, show, match, "{{ address_ip }}", proto, kernel, dev, "{{ __address_interface }}"]
  register: __address_routes
  changed_when: false
  check_mode: false
  when: "':' not in address_ip" # IPv6 learns its subnets from routers

- name: Configure | Check that neighbours can reach the virtual address
  ansible.builtin.assert:
    that: __address_routes is skipped or __address_routes.stdout | from_json | length > 0
    fail_msg: >-
      {{ address_ip }} is not in a subnet of {{ __address_interface }}. Choose a free address in the
      gateways' subnet, or use a load balancer (docs/operate/high-availability.md)
    quiet: true

# VRRP has no authentication. The second byte of its header is the router id.
- name: Configure | Admit only the gateways' advertisements
  ansible.builtin.include_role:
    name: firewall
    tasks_from: protect_service
  vars:
    firewall_service: address
    firewall_service_rules:
      - match: meta l4proto 112 @th,8,8 {{ address_router_id }}
        sources: "{{ address_gateways }}"

- name: Configure | Make the directory of the configuration
  ansible.builtin.file:
    path: "{{ __address_directory }}"
    state: directory
    owner: root
    group: root
    mode: "0755"

- name: Configure | Render the check, the configuration and the unit
  ansible.builtin.template:
    src: "{{ item.path | basename }}.j2"
    dest: "{{ item.path }}"
    owner: root
    group: root
    mode: "{{ item.mode }}"
  loop:
    - {path: "{{ __address_directory }}/check-gateway", mode: "0755"}
    - {path: "{{ __address_directory }}/keepalived.conf", mode: "0644"}
    - {path: "{{ __address_unit }}", mode: "0644"}
  loop_control:
    label: "{{ item.path }}"
  register: __address_files

# By the files' times, so that the next run completes an interrupted one. A reload does not move the address.
- name: Configure | Ask whether keepalived has read its configuration
  ansible.builtin.command:
    argv: [find, "{{ __address_directory }}/keepalived.conf", -newer, /run/javacluster-address/loaded]
  register: __address_unread
  changed_when: false
  failed_when: false # it does not run
  check_mode: false

- name: Configure | Start or reload keepalived
  ansible.builtin.systemd_service:
    name: javacluster-address
    enabled: true
    state: "{{ 'reloaded' if __address_unread.stdout else 'started' }}"
    daemon_reload: true
  when: not (ansible_check_mode and __address_files is changed)
