---
# A skipped task costs time too, so a host that the survey has found complete skips only this one.
- name: Prepare the host
  ansible.builtin.include_tasks: {file: prepare.yml, apply: {tags: [always]}}
  when: javacluster_found.host is not defined or not __base_is_prepared
