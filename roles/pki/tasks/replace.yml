---
# Reads none of the controller's old files, because their password may be what was lost.
- name: Replace the controller's secrets
  run_once: true
  delegate_to: localhost
  become: false
  vars:
    ansible_become: false
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
    ansible_connection: local
    __pki_installed: "{{ __pki_surveys.values() | map(attribute='authority') | select | map('trim') }}"
    __pki_known: "{{ lookup('ansible.builtin.file', __pki_replaced_path, errors='ignore') or '' }}"
  block:
    - name: Replace | Make the directory
      ansible.builtin.file:
        path: "{{ pki_controller_directory }}"
        state: directory
        mode: "0700"

    - name: Replace | Record the hosts' authority as replaced
      ansible.builtin.copy:
        content: "{{ ([__pki_known] + __pki_installed | unique | reject('in', __pki_known)) | join('\n') }}\n"
        dest: "{{ __pki_replaced_path }}"
        mode: "0644"

    - name: Replace | Set the old files aside
      ansible.builtin.command:
        argv: [mv, "{{ item }}", "{{ item }}.before-{{ now(utc=true, fmt='%Y%m%dT%H%M%SZ') }}"]
        removes: "{{ item }}"
      loop: "{{ [__pki_key_path, __pki_pem_path, __pki_ring_path, __pki_owner_path] }}"

- name: Make new secrets
  ansible.builtin.include_tasks: make_authority.yml
  when: not ansible_check_mode
