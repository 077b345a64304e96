---
galaxy_info:
  author: javacluster
  description: Caddy in front of a gateway, with a certificate for its public name
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions: [bookworm, trixie]
    - name: Ubuntu
      versions: [noble, resolute]
dependencies: []
