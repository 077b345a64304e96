---
- name: Install what a download needs
  ansible.builtin.import_role: {name: base, tasks_from: install_packages}
  vars:
    __base_subject: the certificates for HTTPS
    __base_requested: [ca-certificates]
  when: java_download_url | length == 0 or java_download_url is match('https:')

- name: Download, verify and unpack the JDK
  ansible.builtin.script:
    cmd: >-
      {{ (role_path ~ '/../../cluster/java/jdk/install.py') | quote }}
      {{ java_download | int }} {{ __java_download_home | quote }}
      --url={{ java_download_url | quote }} --sha256={{ java_download_sha256 | quote }}
    executable: python3
    creates: "{{ __java_download_home }}/bin/javac"
