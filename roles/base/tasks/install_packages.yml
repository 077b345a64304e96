---
# Installs `__base_requested`, which the output calls `__base_subject`. All roles install their packages here.
- name: Install the missing packages
  when: __base_requested is not subset(__base_packages_there | default([]))
  block:
    - name: Packages | Wait for apt, and update its lists
      base_prepare_apt:
        packages: "{{ __base_requested }}"
        lock_timeout: "{{ __base_lock_s }}"
      when: not ansible_check_mode and __base_has_lists is not defined

    - name: Packages | Note that this run has updated the lists
      ansible.builtin.set_fact:
        __base_has_lists: true

    - name: Packages | Install {{ __base_subject }}
      ansible.builtin.apt:
        name: "{{ __base_requested }}"
        install_recommends: false
        lock_timeout: "{{ __base_lock_s }}"
      register: __base_installed

# A package that came as a dependency, such as Python, loses that reason in an upgrade of the distribution.
- name: Packages | Keep autoremove from removing {{ __base_subject }}
  ansible.builtin.command:
    argv: "{{ ['apt-mark', 'manual'] + __base_requested }}"
  changed_when: true
  when:
    - __base_installed is skipped # an installation marks them too
    - __base_requested | intersect(__base_packages_automatic | default([])) | length > 0
