---
- name: Connect | Generate the gateway's key
  ansible.builtin.command:
    cmd: >-
      ssh-keygen -q -t ed25519 -N '' -C {{ inventory_hostname | quote }} -f {{ __backup_config }}/id_ed25519
    creates: "{{ __backup_config }}/id_ed25519"
  register: __backup_generated

- name: Read the key
  when: not (ansible_check_mode and __backup_generated is changed)
  block:
    - name: Connect | Let the gateway's user read the key
      ansible.builtin.file:
        path: "{{ __backup_config }}/id_ed25519"
        group: "{{ __backup_user }}"
        mode: "0640"

    - name: Connect | Let everybody read the public key
      ansible.builtin.file:
        path: "{{ __backup_config }}/id_ed25519.pub"
        mode: "0644"

    - name: Connect | Read the public key
      ansible.builtin.slurp:
        src: "{{ __backup_config }}/id_ed25519.pub"
      register: __backup_key

- name: Connect | Render ssh's configuration
  ansible.builtin.template:
    src: ssh_config.j2
    dest: "{{ __backup_config }}/ssh_config"
    mode: "0644"

- name: Connect | Read the receivers' host keys
  ansible.builtin.slurp:
    src: /etc/ssh/ssh_host_ed25519_key.pub
  delegate_to: "{{ item }}"
  loop: "{{ __backup_receivers | reject('in', __backup_unreachable | default([])) }}"
  register: __backup_host_keys
  ignore_unreachable: true

- name: Connect | Note the receivers that do not respond
  ansible.builtin.set_fact:
    __backup_dead: >-
      {{ __backup_receivers
         | difference(__backup_host_keys.results | selectattr('content', 'defined')
                      | map(attribute='item')) }}

- name: Connect | Name them
  ansible.builtin.debug:
    msg: >-
      WARNING: skipped {{ __backup_dead | join(', ') }}, which gets no copies from {{ inventory_hostname }}
      while it does not respond. When it is back, run this playbook again.
  when: __backup_dead | length > 0

- name: Connect | Prepare each receiver
  ansible.builtin.include_tasks:
    file: prepare_receiver.yml
  loop: "{{ __backup_host_keys.results | selectattr('content', 'defined') }}"
  loop_control:
    loop_var: __backup_host
    label: "{{ __backup_host.item }}"
