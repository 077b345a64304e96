---
- name: Reset | Look for the configuration
  ansible.builtin.stat:
    path: "{{ __address_directory }}"
  register: __address_configuration

- name: Remove the virtual address
  when: __address_configuration.stat.exists
  block:
    - name: Reset | Look for the unit
      ansible.builtin.stat:
        path: "{{ __address_unit }}"
      register: __address_unit_file

    - name: Reset | Stop and disable keepalived, which hands the address over
      ansible.builtin.systemd_service:
        name: javacluster-address
        state: stopped
        enabled: false
      when: __address_unit_file.stat.exists

    - name: Reset | Remove the firewall's rules
      ansible.builtin.include_role:
        name: firewall
        tasks_from: reset_service
      vars:
        firewall_service: address

    - name: Reset | Remove the unit and the configuration
      ansible.builtin.file:
        path: "{{ item }}"
        state: absent
      loop: ["{{ __address_unit }}", "{{ __address_directory }}"]
      diff: false # it would list each file of a folder

    - name: Reset | Have systemd forget the unit
      ansible.builtin.systemd_service:
        daemon_reload: true
