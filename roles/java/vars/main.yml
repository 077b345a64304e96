---
# By the release's code name: Debian 12 and 13, Ubuntu 22.04 and 24.04.
__java_packages:
  bookworm: openjdk-17-jdk-headless
  trixie: openjdk-21-jdk-headless
  jammy: openjdk-17-jdk-headless
  noble: openjdk-21-jdk-headless
# What the role has on the host in the end.
__java_wanted: >-
  {{ [java_package] + java_further_packages + java_sandbox_packages + java_library_packages }}
# The role javacluster names the same directory in node.yml.
__java_download_home: /usr/lib/jvm/javacluster-jdk-{{ java_download | int }}
