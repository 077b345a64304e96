---
- name: Connect | Ask which packages there are
  ansible.builtin.include_role: {name: base, tasks_from: list_packages}

- name: Connect | Install ssh's client
  ansible.builtin.include_role: {name: base, tasks_from: install_packages}
  vars:
    __base_subject: ssh
    __base_requested: [openssh-client]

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

- name: Connect | Read the receivers' host keys and ports
  ansible.builtin.shell: # noqa risky-shell-pipe
    cmd: cat /etc/ssh/ssh_host_ed25519_key.pub && { /usr/sbin/sshd -T | sed -n 's/^port //p'; }
  delegate_to: "{{ item }}"
  loop: "{{ __backup_receivers | reject('in', __backup_unreachable | default([])) }}"
  register: __backup_asked
  ignore_unreachable: true
  changed_when: false
  failed_when: false
  check_mode: false

- name: Connect | Note the receivers that have no sshd, or do not respond
  ansible.builtin.set_fact:
    __backup_alive: "{{ alive }}"
    __backup_dead: "{{ __backup_receivers | difference(alive | map(attribute='item')) }}"
  vars:
    alive: "{{ __backup_asked.results | selectattr('rc', 'defined') | selectattr('rc', 'equalto', 0) }}"

- name: Connect | Name them
  ansible.builtin.debug:
    msg: >-
      WARNING: skipped {{ __backup_dead | join(', ') }}, which gets no copies from {{ inventory_hostname }}
      while it does not respond, or has no sshd with an Ed25519 key. When it is back, run this playbook again.
  when: __backup_dead | length > 0

- name: Connect | Render ssh's configuration
  ansible.builtin.template:
    src: ssh_config.j2
    dest: "{{ __backup_config }}/ssh_config"
    mode: "0644"
  vars:
    ports: >-
      {{ dict(__backup_alive | map(attribute='item')
              | zip(__backup_alive | map(attribute='stdout_lines.1', default=''))) }}

- name: Connect | Prepare each receiver
  ansible.builtin.include_tasks:
    file: prepare_receiver.yml
  loop: "{{ __backup_alive }}"
  loop_control:
    loop_var: __backup_host
    label: "{{ __backup_host.item }}"

# A host that the role has chosen may refuse the gateway's ssh, which must not fail an installation.
- name: Connect | Log in at each receiver
  ansible.builtin.command:
    cmd: "{{ __backup_ssh }} {{ item | quote }} check"
  loop: "{{ __backup_receivers | difference(__backup_dead) }}"
  register: __backup_logins
  changed_when: false
  failed_when: __backup_logins.rc != 0 and backup_copy_hosts is not none
  when: not ansible_check_mode

- name: Connect | Warn of a receiver that refuses the gateway
  ansible.builtin.debug:
    msg: >-
      WARNING: the backups of {{ inventory_hostname }} have no copy on {{ item.item }}. Let the gateway log in
      there by ssh as {{ __backup_receiver }}, or set backup_copy_hosts: {{ item.stderr }}
  loop: "{{ __backup_refusals }}"
  loop_control:
    label: "{{ item.item }}"
