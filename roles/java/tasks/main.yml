---
# A skipped task costs time too, so a host that the survey has found complete skips only this one.
- name: Install Java
  ansible.builtin.include_tasks: {file: install.yml, apply: {tags: [always]}}
  when: javacluster_found.host is not defined or not __java_is_complete
