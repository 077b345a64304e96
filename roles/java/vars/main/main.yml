---
# The LTS releases of Debian 12 and 13 and of Ubuntu 22.04, 24.04 and 26.04, the newest first.
__java_releases:
  bookworm: [17]
  trixie: [25, 21]
  jammy: [25, 21, 17]
  noble: [25, 21, 17]
  resolute: [25, 21, 17]
__java_offered: "{{ __java_releases[ansible_facts['distribution_release']] }}"
__java_package_pattern: openjdk-([0-9]+)-jdk-headless$
# The arguments are validated before the packages are listed.
__java_installed: >-
  {{ __base_packages_there | default([]) | map('regex_findall', '^' ~ __java_package_pattern)
     | flatten | map('int') | sort }}
# After an upgrade of the distribution, a host still has the JDK of the former one. Grades can depend on it.
__java_available: "{{ __java_offered + __java_installed | intersect(__java_releases.values() | flatten) }}"
__java_settings: >-
  {{ (javacluster_settings | default({})
      | combine(javacluster_role_settings | default({}), recursive=true)).java | default({}, true) }}
__java_named: >-
  {{ ((__java_settings.home | default('') | regex_findall('/java-([0-9]+)-openjdk'))
      + [__java_settings.default | default(0)]) | map('int') | reject('equalto', java_download | int) }}
# The releases that this host's own packages and settings call for, the most important first.
__java_own_choices: >-
  {{ ((__java_installed | intersect(__java_earlier_releases[ansible_facts['distribution_release']]))
      + __java_named + __java_installed) | select('in', __java_available) }}
__java_of_cluster: >-
  {{ __java_listed.results | default([]) | map(attribute='stdout_lines', default=[]) | flatten
     | map('regex_findall', '^installed ' ~ __java_package_pattern) | flatten | map('int') | sort }}
__java_release: >-
  {{ (__java_own_choices + __java_of_cluster + __java_offered) | select('in', __java_available) | first }}
# What the role has on the host in the end.
__java_wanted: >-
  {{ [java_package] + java_further_packages + __java_fonts + java_sandbox_packages + java_library_packages }}
# Programs that draw text or open windows need these; newer headless JDKs only recommend the libraries.
__java_fonts:
  - libfontconfig1
  - libfreetype6
  - libharfbuzz0b
  - fonts-dejavu-core
  - fonts-liberation
  - fonts-crosextra-carlito
  - fonts-symbola
# The role javacluster names the same directory in node.yml.
__java_download_home: /usr/lib/jvm/javacluster-jdk-{{ java_download | int }}
# Whether the survey has found the host as install.yml leaves it. It knows of no download or AppArmor profile.
__java_is_complete: >-
  {%- set wanted = __java_wanted -%}
  {{ wanted is subset(__base_packages_there) and not wanted | intersect(__base_packages_automatic)
     and (javacluster_found.host.java_version or '0') is version(java_oldest, '>=')
     and java_download | int == 0 and ansible_facts['distribution_release'] != 'noble' }}
